package connection

// liveness keeps the session of a throttled client alive, whose pings are in the socket behind its requests. It is checked periodically
// while flow control holds the connection's input, or its output is stuck.
//
//   - While replies go out, the client needs no reply to a ping, and its session is touched.
//   - If they stop, or no input has been read for a while, the connection listens: it reads on into its queue, and finds the pings.
//   - Touches end some time after the last sign of life, so a dead client's backlog postpones its expiry by less than three times the
//     longest pause in reading (L9). Besides input, the signs are a client that reads from a full socket, and replies to one that has
//     sent more than the queue can hold.
//
// All times are monotonic microseconds.
type liveness struct {
	wroteAt, aliveAt int64
	listening        bool
	stoppedReading   bool // the client has taken no output for stoppedReadingUs
}

const (
	maxReadPauseUs = 10_000_000
	checksPerPause = 8
	// stoppedReadingUs is long because the kernel reports a client's progress only after about a megabyte.
	stoppedReadingUs = 5_000_000
)

// readPauseUs returns the longest time for which a throttled connection does not look for input.
func readPauseUs(timeoutMs int32) int64 { return min(int64(timeoutMs)*1000, maxReadPauseUs) }

// signs are the observations for one check.
type signs struct {
	inputAt int64
	wrote   bool // the socket has accepted output since the last check …
	read    bool // … after it was full
	full    bool // the queue has no space for listening
}

// check reports whether the session is to be touched.
func (v *liveness) check(s signs, maxPause, now int64) (touch bool) {
	if s.wrote {
		v.wroteAt = now
	}
	v.aliveAt = max(v.aliveAt, s.inputAt)
	if s.read || (s.wrote && s.full) {
		v.aliveAt = now
	}
	v.listening = now-v.wroteAt >= maxPause/4 || now-s.inputAt >= maxPause
	v.stoppedReading = now-v.wroteAt >= stoppedReadingUs
	return (s.wrote || s.full) && now-v.aliveAt < maxPause*3/2
}
