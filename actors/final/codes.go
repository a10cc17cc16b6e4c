package final

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// clientCode returns the code that a client receives for an error, in a reply header or in the results of a multi.
func (enc *encoder) clientCode(c *connState, r *messages.Request, code messages.ErrCode) messages.ErrCode {
	if r.Op == messages.OpGetData && !c.clickHouse { // without keeper.compatible, this read fails and r.Keeper is never set
		path := jute.PeekPath(r.Body)
		c.clickHouse = path == messages.KeeperFlagsPath || path == messages.KeeperAPIVersionPath
	}
	if clientcode.Common(code) {
		return code
	}
	return enc.library(c, r).For(r.Op, code)
}

// library returns what a connection has shown about its client's library.
func (enc *encoder) library(c *connState, r *messages.Request) clientcode.Client {
	legacy := enc.isLegacy != nil && enc.isLegacy(c.id)
	return clientcode.Client{Own: enc.isOwnClient(c), Legacy: legacy, ClickHouse: c.clickHouse, Keeper: r.Keeper}
}

// replyCode replies with a code and no record, except that most clients get the error of a multi in its results. A read-only server replies
// exactly as ZooKeeper does. `by` may be nil.
func (enc *encoder) replyCode(c *connState, r *messages.Request, zxid messages.Zxid, code messages.ErrCode, by *messages.Rejection) {
	start := enc.begin(c, r, zxid, code)
	o := &c.pending
	body := len(o.Frames)
	if r.Op == messages.OpMulti && !enc.readOnly {
		o.Frames = enc.library(c, r).AppendFailure(o.Frames, r.Op, r.Body, enc.clientCode(c, r, code))
	}
	hasResults := len(o.Frames) > body
	enc.appendReason(c, by)
	enc.end(c, r, start)
	if hasResults {
		clear(o.Frames[body-4 : body]) // the code in the header, which the custom stages have now seen
	}
}

// clickHouseResults returns the results for a multi of ClickHouse that a limit or a rule has rejected as a whole, and nil for any other
// request. ClickHouse raises a logical error if such a multi has no failed operation, so the first one gets the code. Codes that describe a
// node are not attributed to it, because ClickHouse would draw conclusions about that node.
func (enc *encoder) clickHouseResults(c *connState, r *messages.Request, code messages.ErrCode) []messages.ErrCode {
	if r.Op != messages.OpMulti || (!r.Keeper && !c.clickHouse) || enc.isOwnClient(c) {
		return nil
	}
	if sent := enc.clientCode(c, r, code); sent != messages.ErrSystemError && sent != messages.ErrBadArguments && sent != messages.ErrNoAuth {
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
func (enc *encoder) isOwnClient(c *connState) bool {
	return enc.wantsReasons != nil && enc.wantsReasons(c.id)
}

// reject replies with an error code. If a custom stage rejected the request, a client that has asked for reasons also gets `by`.
func (enc *encoder) reject(c *connState, r *messages.Request, code messages.ErrCode, by *messages.Rejection) {
	if results := enc.clickHouseResults(c, r, code); results != nil {
		start := enc.ok(c, r)
		enc.appendMultiErrors(c, r, results)
		enc.end(c, r, start)
		return
	}
	enc.replyCode(c, r, enc.zxid(), code, by)
}

// appendReason appends a rejection record to the current reply, if there is a rejection and the client has asked for reasons.
func (enc *encoder) appendReason(c *connState, by *messages.Rejection) {
	if by != nil && enc.wantsReasons != nil && enc.wantsReasons(c.id) {
		c.pending.Frames = jute.AppendRejection(c.pending.Frames, by)
	}
}

func (enc *encoder) appendMultiErrors(c *connState, r *messages.Request, results []messages.ErrCode) {
	dst := slices.Grow(c.pending.Frames, (len(results)+1)*resultOverhead)
	for _, code := range results {
		res := jute.MultiResult{Op: messages.OpError, Err: enc.clientCode(c, r, code)}
		dst = res.Append(dst)
	}
	c.pending.Frames = jute.AppendMultiEnd(dst)
}
