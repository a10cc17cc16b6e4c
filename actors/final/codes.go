package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// clientCode returns the code that a client receives for an error, in a reply header or in the results of a multi.
func (f *Processor) clientCode(c *connState, r *messages.Request, code messages.ErrCode) messages.ErrCode {
	if r.Op == messages.OpGetData && !c.clickHouse { // without keeper.compatible, this read fails and r.Keeper is never set
		path := jute.PeekPath(r.Body)
		c.clickHouse = path == messages.KeeperFlagsPath || path == messages.KeeperAPIVersionPath
	}
	if clientcode.Common(code) {
		return code
	}
	return f.library(c, r).For(r.Op, code)
}

// library returns what a connection has shown about its client's library.
func (f *Processor) library(c *connState, r *messages.Request) clientcode.Client {
	legacy := f.isLegacy != nil && f.isLegacy(c.id)
	return clientcode.Client{Own: f.isOwnClient(c), Legacy: legacy, ClickHouse: c.clickHouse, Keeper: r.Keeper}
}

// appendFailure completes the reply to a multi whose header has an error code. A read-only server replies exactly as ZooKeeper does.
func (f *Processor) appendFailure(c *connState, r *messages.Request, sent messages.ErrCode) {
	if r.Op == messages.OpMulti && !f.readOnly {
		c.pending.Frames = f.library(c, r).AppendFailure(c.pending.Frames, r.Op, r.Body, sent)
	}
}

// clickHouseResults returns the results for a multi of ClickHouse that a limit or a rule has rejected as a whole, and nil for any other
// request. ClickHouse raises a logical error if such a multi has no failed operation, so the first one gets the code. Codes that describe a
// node are not attributed to it, because ClickHouse would draw conclusions about that node.
func (f *Processor) clickHouseResults(c *connState, r *messages.Request, code messages.ErrCode) []messages.ErrCode {
	if r.Op != messages.OpMulti || !r.Keeper && !c.clickHouse || f.isOwnClient(c) {
		return nil
	}
	if sent := f.clientCode(c, r, code); sent != messages.ErrSystemError && sent != messages.ErrBadArguments && sent != messages.ErrNoAuth {
		return nil
	}
	d := jute.NewDecoder(r.Body)
	ops := 0
	jute.ScanMulti(&d, func(messages.OpCode, int32) { ops++ })
	if d.Err() != nil || ops == 0 {
		return nil
	}
	results := slices.Repeat([]messages.ErrCode{messages.ErrRuntimeInconsistency}, ops)
	results[0] = code
	return results
}

// isOwnClient reports whether the client has asked for the reasons of rejections, which only Troupe's client does.
func (f *Processor) isOwnClient(c *connState) bool {
	return f.wantsReasons != nil && f.wantsReasons(c.id)
}
