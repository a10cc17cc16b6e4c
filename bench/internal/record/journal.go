//go:build unix

package record

import (
	"bufio"
	"encoding/json"
	"io"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/recording"
)

// maxQueueBytes limits the memory of the entries that wait for the file.
const maxQueueBytes = 64 << 20

// Status counts the proxy's work so far.
type Status struct {
	Connections int   // open now
	Sessions    int64 // sessions opened or resumed
	Requests    int64
	Bytes       int64 // written to the file
	Dropped     int64 // entries that were not recorded because the file was too slow or had failed
	TLS         int64 // connections that were forwarded without being recorded, because they are encrypted
	Undecoded   int64 // connections whose recording stopped at a frame that could not be decoded
	Unreachable int64 // connections that were closed because no server was reachable
	DialErr     error // the cause for the last of those connections
	WriteErr    error // the error that ended the recording; forwarding continues
}

// journal is the queue between the connections and the file.
type journal struct {
	out     io.Writer
	started time.Time
	limit   int
	wake    chan struct{}

	mu     sync.Mutex
	queue  []*recording.Entry
	weight int
	gap    int64 // entries dropped since the last one that was queued
	status Status
}

// now returns the time for an entry. It is never 0.
func (j *journal) now() int64 { return time.Since(j.started).Microseconds() + 1 }

func (j *journal) update(change func(*Status)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	change(&j.status)
}

func (j *journal) add(e *recording.Entry) {
	weight := e.Weight()
	j.mu.Lock()
	defer j.mu.Unlock()
	if e.Type != recording.End && j.weight > j.limit || j.status.WriteErr != nil {
		j.gap++
		j.status.Dropped++
		return
	}
	if j.gap > 0 {
		j.queue = append(j.queue, &recording.Entry{Type: recording.Gap, At: j.now(), Op: recording.Op{Count: j.gap}})
		j.gap = 0
	}
	j.queue, j.weight = append(j.queue, e), j.weight+weight
	switch e.Type {
	case recording.Request:
		j.status.Requests++
	case recording.Connect:
		j.status.Sessions++
	}
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// Write writes to the file and counts the bytes.
func (j *journal) Write(b []byte) (int, error) {
	n, err := j.out.Write(b)
	j.update(func(s *Status) { s.Bytes += int64(n) })
	return n, err
}

// drain writes queued entries until it has written the end entry or a write fails. It flushes after every batch, so that a killed
// process loses only the entries in the queue.
func (j *journal) drain() {
	out := bufio.NewWriterSize(j, 256<<10)
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	for ended := false; !ended; {
		<-j.wake
		j.mu.Lock()
		batch := j.queue
		j.queue, j.weight = nil, 0
		j.mu.Unlock()
		var err error
		for i := 0; i < len(batch) && err == nil; i++ {
			err, ended = encoder.Encode(batch[i]), batch[i].Type == recording.End
		}
		if err == nil {
			err = out.Flush()
		}
		if err != nil {
			j.update(func(s *Status) { s.WriteErr = err })
			return
		}
	}
}
