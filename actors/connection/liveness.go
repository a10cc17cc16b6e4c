package connection

// liveness keeps the session of a throttled client alive, whose pings are in the socket behind its requests. It is checked periodically
// while flow control holds the connection's input, or its output is stuck.
//
//   - While replies go out, the client needs no reply to a ping, and its session is touched.
//   - If they stop, and otherwise at intervals, the connection listens: it reads on into its queue, and finds the pings.
//   - A client from which nothing more arrives is silent. It may be dead, but Kazoo and the C client also send no ping while they receive
//     replies. Only the end of the backlog reveals which it is, so the connection gets more room in the pipeline.
//   - Touches end one and a half pauses after the last sign of life (L9). Besides input, the signs are a client that reads from a full
//     socket, replies to one that has sent more than the queue can hold, and steady progress through the backlog.
//
// All times are monotonic microseconds.
type liveness struct {
	wroteAt, aliveAt int64
	listenedAt       int64 // when the connection was last up to date with its client, or had no memory to find out
	answered         int64 // signs.answered when progress last counted as a sign of life

	listening, silent bool
	stoppedReading    bool // the client has taken no output for stoppedReadingUs
}

const (
	maxReadPauseUs = 10_000_000
	checksPerPause = 8
	// steadyProgress is the weight of the answered requests that count as one sign of life. ZooKeeper needs a similar pace, because it
	// touches a session when a request is admitted and must then answer its default limit of requests within the timeout. If the
	// connection has less in the pipeline, that is enough: flow control then sets the pace, and must not cost a client its session.
	steadyProgress = 1000
	// stoppedReadingUs is long because the kernel reports a client's progress only in large steps.
	stoppedReadingUs = 5_000_000
)

// readPauseUs returns the longest time for which a throttled connection does not look for input.
func readPauseUs(timeoutMs int32) int64 { return min(int64(timeoutMs)*1000, maxReadPauseUs) }

// signs are the observations for one check.
type signs struct {
	inputAt  int64
	answered int64 // total weight of the answered requests
	inFlight int64 // weight of the requests in the pipeline
	wrote    bool  // the socket has accepted output since the last check …
	read     bool  // … after it was full
	full     bool  // the queue has no space for listening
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
	if s.answered-v.answered >= min(max(s.inFlight, 1), steadyProgress) {
		v.aliveAt, v.answered = now, s.answered
	}
	// Input at the start of listening may have waited in the socket.
	if from := v.listenedAt + maxPause; now > from && (s.full || s.inputAt > from+maxPause/4) {
		v.listenedAt = now
	}
	v.listening = now-v.wroteAt >= maxPause/4 || now-v.listenedAt >= maxPause
	v.silent = now-max(v.listenedAt+maxPause, s.inputAt) >= maxPause/2
	v.stoppedReading = now-v.wroteAt >= stoppedReadingUs
	return (s.wrote || s.full) && now-v.aliveAt < maxPause*3/2
}
