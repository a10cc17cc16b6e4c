package prep

import (
	"cmp"
	"errors"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// A short request can produce a long transaction: an "auth" entry in an ACL expands to all of the client's identities, and closing a
// session lists all its ephemerals. Every transaction that prep accepts must be logged, sent to all servers and read back by them, so
// prep enforces the size limits.

// maxUnapplied is the maximum total size, in bytes, of transactions that are proposed but not applied. Above it, prep postpones further
// requests. Otherwise short requests that expand into long transactions could exhaust memory or overload the links to other servers.
const maxUnapplied = 64 << 20

// maxChanges is the number of pending changes from which prep postpones further requests. A change takes several hundred bytes of memory,
// but may take only 20 bytes in a transaction, so maxUnapplied alone would allow gigabytes.
const maxChanges = 256 << 10

// Crowded reports whether requests must wait until more of the proposed transactions have been applied.
func (p *Processor) Crowded() bool {
	limit := min(cmp.Or(p.opts.MaxUnapplied, maxUnapplied), maxUnapplied)
	return p.inFlight.bytes >= limit || p.Outstanding() >= maxChanges || p.overlayIncomplete() ||
		(p.quotaChanges.blocked && p.quotasOutdated())
}

// inFlight tracks the size of the transactions that are proposed but not applied.
type inFlight struct {
	bytes  int // total size
	unsent int // size of the transactions that Flush has not returned yet
	parts  engine.FIFO[inFlightPart]
}

// inFlightPart describes the transactions returned by one Flush.
type inFlightPart struct {
	last  messages.Zxid
	bytes int
}

func (f *inFlight) add(bytes int) { f.bytes, f.unsent = f.bytes+bytes, f.unsent+bytes }

func (f *inFlight) sent(last messages.Zxid) {
	f.parts.Add(inFlightPart{last, f.unsent})
	f.unsent = 0
}

func (f *inFlight) applied(zxid messages.Zxid) {
	for f.parts.Len() > 0 && f.parts.First().last <= zxid {
		f.bytes -= f.parts.First().bytes
		f.parts.Drop(1)
	}
}

// withdraw subtracts the transactions that were added but not sent.
func (f *inFlight) withdraw() { f.bytes, f.unsent = f.bytes-f.unsent, 0 }

// OnLimit sets a callback for requests that are rejected because they exceed a limit. err names the limit.
func (p *Processor) OnLimit(f func(r *messages.Request, err error)) { p.overLimit = f }

// checkLength returns an error code if bytes exceeds the maximum transaction size.
func (p *Processor) checkLength(r *messages.Request, what string, bytes int) messages.ErrCode {
	if limit := p.opts.TxnLimit(); bytes > limit {
		return p.atLimit(r, auth.Over(messages.ErrBadArguments, what, "", int64(bytes), int64(limit)))
	}
	return messages.ErrOK
}

// maxExtraACLBytes limits the ACLs in a transaction to a total of 2*(request size) + maxExtraACLBytes. The limit per ACL is not enough,
// because one multi may create thousands of nodes, each with its own ACL.
const maxExtraACLBytes = 1 << 20

// fixACL wraps auth.Registry.FixACL for the node at path. It returns an error code for the client.
func (p *Processor) fixACL(r *messages.Request, path string, list []messages.ACL) ([]messages.ACL, messages.ErrCode) {
	acl, err := p.client(r).Expand(path, list)
	if err != nil {
		return nil, p.atLimit(r, err)
	}
	return acl, p.chargeACL(r, acl)
}

// chargeACL limits the total size of all ACLs in a request's transaction.
func (p *Processor) chargeACL(r *messages.Request, acl []messages.ACL) messages.ErrCode {
	p.granted += messages.ACLSize(acl)
	err := auth.Over(messages.ErrInvalidACL, "bytes of ACLs in the transaction", "", int64(p.granted), int64(2*len(r.Body)+maxExtraACLBytes))
	if err != nil {
		return p.atLimit(r, err)
	}
	return messages.ErrOK
}

// atLimit returns the error code that err wraps, and calls the OnLimit callback if err is a limit error.
func (p *Processor) atLimit(r *messages.Request, err error) messages.ErrCode {
	code, limit := messages.ErrOK, (*auth.LimitError)(nil)
	p.limited = errors.As(err, &limit)
	if p.limited && p.overLimit != nil {
		p.overLimit(r, err)
	}
	errors.As(err, &code)
	return code
}

// checkEphemerals returns an error code if the session may not create another ephemeral node at path.
func (p *Processor) checkEphemerals(r *messages.Request, path string) messages.ErrCode {
	count, bytes := p.pending.ephemeralUse(r.Session)
	err := auth.Over(messages.ErrBadArguments, "ephemeral nodes in one session", "maxEphemeralsPerSession",
		count+1, int64(p.opts.MaxEphemerals))
	if err == nil {
		err = auth.Over(messages.ErrBadArguments, "bytes in the paths of one session's ephemeral nodes", "maxEphemeralBytesPerSession",
			bytes+int64(len(path)), p.opts.MaxEphemeralBytes)
	}
	if err != nil {
		return p.atLimit(r, err)
	}
	return messages.ErrOK
}
