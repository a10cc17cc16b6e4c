//go:build unix

package replay

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"io"
	"sync"
	"time"
)

// maxQueueBytes limits the memory of the entries that wait for the file.
const maxQueueBytes = 64 << 20

// Each flush of a compressed recording costs space, so entries accumulate for compressInterval after a batch that is not large.
const (
	compressInterval = 100 * time.Millisecond
	largeBatch       = 1000
)

// ProxyFailures counts the connections that had one kind of problem.
type ProxyFailures struct {
	Count int64
	Last  error
}

func (f *ProxyFailures) add(err error) {
	f.Count++
	f.Last = err
}

// ProxyStatus counts the proxy's work so far.
type ProxyStatus struct {
	Connections int   // open now
	Sessions    int64 // sessions opened or resumed
	Requests    int64 // written to the file
	Bytes       int64 // written to the file
	Dropped     int64 // entries that were not recorded because the file was too slow or had failed
	TLS         int64 // connections that were forwarded without being recorded, because they are encrypted
	Undecoded   int64 // connections whose recording stopped at a frame that could not be decoded
	WriteErr    error // the error that ended the recording; forwarding continues

	Refused     ProxyFailures // closed by the server before it had sent anything
	Unreachable ProxyFailures // closed because no server was reachable
	Diverted    ProxyFailures // forwarded to another server because the assigned one was unreachable
	Unanswered  ProxyFailures // without a response to their first bytes within answerTimeout
	Unaccepted  ProxyFailures // failed attempts to accept a connection
}

// journal is the queue between the connections and the file.
type journal struct {
	out     io.Writer
	lines   *bufio.Writer
	zip     *gzip.Writer // between lines and out; nil without compression
	started time.Time
	limit   int
	wake    chan struct{}

	mu     sync.Mutex
	queue  []*Entry
	weight int
	gap    int64 // entries dropped since the last one that was queued
	status ProxyStatus
}

// now returns the time for an entry. It is never 0.
func (j *journal) now() int64 { return time.Since(j.started).Microseconds() + 1 }

func (j *journal) update(change func(*ProxyStatus)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	change(&j.status)
}

func (j *journal) add(e *Entry) {
	weight := e.Weight()
	j.mu.Lock()
	defer j.mu.Unlock()
	if (e.Type != End && j.weight > j.limit) || j.status.WriteErr != nil {
		j.gap++
		j.status.Dropped++
		return
	}
	if j.gap > 0 {
		j.queue = append(j.queue, &Entry{Type: Gap, At: j.now(), Op: Op{Count: j.gap}})
		j.gap = 0
	}
	j.queue, j.weight = append(j.queue, e), j.weight+weight
	if e.Type == Connect {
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
	j.update(func(s *ProxyStatus) { s.Bytes += int64(n) })
	return n, err
}

// flush makes all lines so far readable from the file.
func (j *journal) flush(last bool) error {
	if err := j.lines.Flush(); err != nil || j.zip == nil {
		return err
	}
	if last {
		return j.zip.Close()
	}
	return j.zip.Flush()
}

// drain writes queued entries until it has written the end entry or a write fails. It flushes after every batch, so that a killed
// process loses only the entries in the queue.
func (j *journal) drain() {
	encoder := json.NewEncoder(j.lines)
	encoder.SetEscapeHTML(false)
	for ended := false; !ended; {
		<-j.wake
		j.mu.Lock()
		batch := j.queue
		j.queue, j.weight = nil, 0
		j.mu.Unlock()
		var err error
		var requests int64
		for i := 0; i < len(batch) && err == nil; i++ {
			err = encoder.Encode(batch[i])
			ended = batch[i].Type == End
			if batch[i].Type == Request {
				requests++
			}
		}
		if err == nil {
			err = j.flush(ended)
		}
		if err != nil {
			j.update(func(s *ProxyStatus) { s.WriteErr = err })
			return
		}
		j.update(func(s *ProxyStatus) { s.Requests += requests })
		if j.zip != nil && !ended && len(batch) < largeBatch {
			time.Sleep(compressInterval)
		}
	}
}
