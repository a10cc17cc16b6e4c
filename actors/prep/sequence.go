package prep

import (
	"fmt"
	"math"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// A parent's count of creates is its next sequence number. In ZooKeeper the stored count stops at 2³¹-1, while the count of pending
// creates wraps to negative numbers. Prep does the same unless every member has keeper.compatible, in which case the count continues.
//
// A count that is already above 2³¹-1 keeps rising with ordinary creates in either case. Its numbers are issued only while every member has
// the setting.

// maxPutCreates is the highest count that a put may set. It leaves more numbers than can ever be used.
const maxPutCreates = 1 << 62

// countAfter returns a parent's count of creates after one more.
func (p *Processor) countAfter(creates int64) int64 {
	if creates == math.MaxInt32 && !p.opts.Keeper.Ready() {
		return math.MinInt32
	}
	return creates + 1
}

// sequentialPath appends the next sequence number to a prefix. It advances the count in the parent's record if the count had stopped at
// 2³¹-1 before the setting took effect, because that number has been used.
func (p *Processor) sequentialPath(r *messages.Request, prefix, parentPath string, parent *record) (string, messages.ErrCode) {
	if code := p.checkCreates(r, parentPath, parent.creates); code != messages.ErrOK {
		return "", code
	}
	if p.opts.Keeper.Ready() && p.hasStopped(prefix, parentPath, parent.creates) {
		parent.creates = math.MaxInt32 + 1
	}
	return prefix + fmt.Sprintf("%010d", parent.creates), messages.ErrOK
}

// hasStopped reports whether a parent has already issued the number 2³¹-1 without counting it.
func (p *Processor) hasStopped(prefix, parentPath string, creates int64) bool {
	switch {
	case creates == math.MaxInt32:
		_, taken := p.pending.get(prefix + "2147483647")
		return taken
	case creates < 0: // only pending creates have wrapped, unless the stored count comes from ZooKeeper 3.4
		n, ok := p.pending.tree.LookupString(parentPath)
		return !ok || n.Creates() >= 0
	}
	return false
}

// checkCreates returns an error code if a count of creates needs keeper.compatible and a member lacks that setting.
func (p *Processor) checkCreates(r *messages.Request, path string, creates int64) messages.ErrCode {
	if creates <= math.MaxInt32 || p.opts.Keeper.Ready() {
		return messages.ErrOK
	}
	err := auth.Over(messages.ErrBadArguments, "sequence numbers below one node", "", creates, math.MaxInt32)
	return p.atLimit(r, fmt.Errorf("%s: %w: set keeper.compatible=true on every member, which allows 64-bit numbers", path, err))
}
