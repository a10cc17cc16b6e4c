package readahead

// Batches passes batches from the producer goroutine to the consumer. The consumer receives from the Full channel until it is closed,
// and must send each batch back on the Free channel.
type Batches[T any] struct {
	Full, Free chan *T
}

// ahead is the maximum number of batches that can wait for the consumer.
const ahead = 8

// Start calls fill in a new goroutine until fill returns false. Batches are reused.
func Start[T any](fill func(*T) (more bool)) Batches[T] {
	b := Batches[T]{Full: make(chan *T, ahead), Free: make(chan *T, ahead)}
	for range ahead {
		b.Free <- new(T)
	}
	go func() {
		defer close(b.Full)
		for more := true; more; {
			batch := <-b.Free
			more = fill(batch)
			b.Full <- batch
		}
	}()
	return b
}
