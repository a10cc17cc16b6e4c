package connection

// Flow control bounds the work ahead of a quiet client's request (L11). A request passes three points, and waits before each of them
// while the connection has used its part of the server:
//
//	socket ── read ──→ splitter ── decode ──→ queue ── forward ──→ pipeline
//
// This file has the decisions. They depend only on their arguments. No connection ever waits for another one: whatever stops it also
// implies a reply or a write of its own, after which it decides again.

const (
	// fewRequests is the smallest share. With so many unanswered requests, a connection also reads while the server is overloaded, so that
	// the pings of a client that waits for one slow write are answered immediately.
	fewRequests = 4
	// maxShares keeps hundreds of busy connections from paying a system call for every few replies.
	maxShares = 64
	// soleWriterFactor multiplies the limit for the only writer of the ensemble. An import needs that much in flight if the members are
	// far apart. The writer stops reading at soleReadFactor times the limit in requests, for the sake of the next client that writes.
	soleWriterFactor, soleReadFactor = 8, 2
	// silentRoom is added to the limit for the connections of silent clients; see liveness.
	silentRoom = 8000
	// replyRoom is the size in bytes of the expected replies at which a write waits. Final must encode all of them before it applies the
	// write, even if the client does not read.
	replyRoom = 1 << 20
	// scarceReplyRoom replaces replyRoom while unread replies exceed their budget. It applies to reads too.
	scarceReplyRoom = 64 << 10
	// minQueueBytes is the memory that a connection's queue may use even if all queues together exceed their budget.
	minQueueBytes = 1 << 20
	// blockedMs is how long a client with a full queue must take no output before the log reports it.
	blockedMs = 1000
	// maxOvertaken is how many pings and logins a connection reads while its output is backed up. No other limit applies to their replies.
	maxOvertaken = 50_000
)

// contention describes the other busy connections of the server.
type contention struct {
	limit  int64 // globalOutstandingLimit
	busy   int64 // their number
	weight int64 // of their requests in the pipeline; see weightOf
}

// share returns an equal part of the limit, but at least 1/maxShares.
func (c contention) share() int64 { return max(c.limit/min(c.busy+1, maxShares), fewRequests) }

// room returns the weight in the pipeline at which a connection stops forwarding: its share, or all that the others leave unused.
func (c contention) room(soleWriter bool) int64 {
	if soleWriter && c.busy == 0 {
		return max(c.limit*soleWriterFactor, c.limit) // the product can overflow
	}
	return max(c.share(), c.limit-c.weight)
}

// forSilentClient returns the contention with the higher limit that silent clients share.
func (c contention) forSilentClient() contention {
	c.limit = max(c.limit+silentRoom, c.limit) // the sum can overflow
	return c
}

// gate decides which requests are forwarded. Pings always are, and one probe of a lease at a time.
type gate struct {
	room   int64 // see contention.room; 0 while the client's output is backed up
	scarce bool  // unread replies exceed their budget
}

// admits reports whether a request may follow those in the pipeline, which have this weight and these bytes of expected replies. Its own
// size does not matter, so a request that exceeds every budget is still forwarded.
func (g gate) admits(write bool, weight, replies int64) bool {
	switch {
	case weight >= g.room:
		return false
	case g.scarce:
		return replies < scarceReplyRoom
	}
	return !write || replies < replyRoom
}

// intakeMode is how far a connection takes its client's input.
type intakeMode uint8

const (
	intakeRead   intakeMode = iota
	intakeDecode            // only the input that has been read
	intakeStop
)

// pressure has the conditions that decide the intakeMode.
type pressure struct {
	mustWait   bool // for a handshake, a login, a leader or a Limiter
	full       bool // the connection's requests use too much memory
	listening  bool // it must find the client's pings (see liveness) or the probes of its lease, or unblock its send
	backedUp   bool // its client has not taken the earlier output
	soleWriter bool

	forwarded, queued int64 // its unanswered requests
	share             int64
	unused            int64 // the limit minus the forwarded requests of all connections
}

func (p *pressure) intake() intakeMode {
	switch {
	case p.mustWait, p.full:
		return intakeStop
	case p.listening:
		return intakeRead
	case p.backedUp:
		return intakeStop
	case p.forwarded+p.queued <= p.share, p.queued <= p.unused:
		return intakeRead
	case p.soleWriter && p.queued == 0:
		if p.forwarded/soleReadFactor <= p.share {
			return intakeRead
		}
		return intakeDecode
	}
	return intakeStop
}
