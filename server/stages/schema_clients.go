package stages

import (
	"errors"
	"maps"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// The leader validates one write at a time, and cannot delay a write without delaying all later ones. The stage therefore limits the work
// of each client by rejecting its expensive writes. The limit applies to each session, and twice that limit to each address, so that a new
// session does not escape it and a single session cannot use up the share of the other clients on its host.
const (
	freeWork        = 500 * step // a write that costs at most this is neither counted nor limited
	rejectionFactor = 4          // work for a rejected write counts this many times
	workPerUs       = 4 * step   // a slow validation counts by its time, so that the limit also holds on a slow or busy machine
	addressFactor   = 2
	sessionBurstUs  = 4_000_000 // a client may use the work of this time in advance
	addressBurstUs  = 6_000_000
)

var errClientOverLimit = errors.New("the value was not validated, because this client has exceeded its share of the validation time " +
	"(stage.schema.clientSteps); retry in a few seconds")

// clientKey is either a session or an address.
type clientKey struct {
	session messages.SessionID
	address string
}

// clientLimits records the recent work for each client.
type clientLimits struct {
	perSecond int64               // work for one session; 0 disables the limits
	paidAt    map[clientKey]int64 // monotonic time at which the client's share will have covered its work so far
	sweepAt   int                 // size of paidAt at which expired entries are removed
}

// keys returns the item's session and address. ok is false if the item is exempt, as the writes of the server and of superusers are.
func (c *clientLimits) keys(item *custom.Item) (session, address clientKey, ok bool) {
	for _, id := range item.Identities() {
		switch id.Scheme {
		case messages.SchemeSuper:
			return session, address, false
		case messages.SchemeIP:
			address.address = id.ID
		}
	}
	return clientKey{session: item.Session()}, address, c.perSecond > 0 && item.Session() != 0
}

// exceeded reports whether the item's client has used up its share.
func (c *clientLimits) exceeded(item *custom.Item, now int64) bool {
	if len(c.paidAt) == 0 {
		return false
	}
	session, address, ok := c.keys(item)
	return ok && (c.paidAt[session] > now+sessionBurstUs || c.paidAt[address] > now+addressBurstUs)
}

// charge records the work for an item.
func (c *clientLimits) charge(item *custom.Item, work int64, rejected bool, now int64) {
	session, address, ok := c.keys(item)
	if !ok {
		return
	}
	if rejected {
		work *= rejectionFactor
	}
	us := work * 1_000_000 / c.perSecond
	if len(c.paidAt) >= c.sweepAt {
		maps.DeleteFunc(c.paidAt, func(_ clientKey, at int64) bool { return at <= now })
		c.sweepAt = 2*len(c.paidAt) + 64
	}
	c.paidAt[session] = max(c.paidAt[session], now) + us
	c.paidAt[address] = max(c.paidAt[address], now) + us/addressFactor
}
