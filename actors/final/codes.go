package final

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// clientCode returns the code that a client receives for an error.
func (enc *encoder) clientCode(c *connState, r *messages.Request, code messages.ErrCode) messages.ErrCode {
	if r.Op == messages.OpGetData && !c.clickHouse { // without keeper.compatible, this read fails and r.Keeper is never set
		path := jute.PeekPath(r.Body)
		c.clickHouse = path == messages.KeeperFlagsPath || path == messages.KeeperAPIVersionPath
		if c.clickHouse && enc.foundClickHouse != nil {
			enc.foundClickHouse(c.id)
		}
	}
	if clientcode.Common(code) {
		return code
	}
	return enc.library(c, r).For(r.Op, code)
}

// library returns what a connection has shown about its client's library.
func (enc *encoder) library(c *connState, r *messages.Request) clientcode.Client {
	var client clientcode.Client
	if enc.handshake != nil {
		client = enc.handshake(c.id)
	}
	client.Own, client.ClickHouse, client.Keeper = enc.isOwnClient(c), c.clickHouse, r.Keeper
	return client
}

// isOwnClient reports whether the client has asked for the reasons of rejections, which only Troupe's client does.
func (enc *encoder) isOwnClient(c *connState) bool {
	return enc.wantsReasons != nil && enc.wantsReasons(c.id)
}

// reject replies with an error code. If a custom stage rejected the request, a client that has asked for reasons also gets `by`.
func (enc *encoder) reject(c *connState, r *messages.Request, code messages.ErrCode, by *messages.Rejection) {
	if r.Op == messages.OpMulti && (!enc.readOnly || code != messages.ErrNotReadOnly) { // ZooKeeper's read-only mode sends only the code
		enc.refuseMulti(c, r, &messages.Completion{Err: code, Rejection: by})
		return
	}
	if code == messages.ErrNoAuth || r.Op.IsWrite() {
		enc.noteFailure(r, r.Op, requestPath(r), code, by)
	}
	start := enc.begin(c, r, enc.zxid(), code)
	enc.appendReason(c, by)
	enc.end(c, r, start)
}

// refuseMulti replies to a refused multi in the form that suits the client. The custom stages see the code in either form.
func (enc *encoder) refuseMulti(c *connState, r *messages.Request, outcome *messages.Completion) {
	enc.noteRefusal(r, outcome)
	header, body := enc.library(c, r).RefuseMulti(r.Body, outcome.Err, outcome.Results)
	start := enc.begin(c, r, enc.zxid(), outcome.Err)
	o := &c.pending
	codeAt := len(o.Frames) - 4
	o.Frames = append(o.Frames, body...)
	enc.appendReason(c, outcome.Rejection)
	enc.end(c, r, start)
	binary.BigEndian.PutUint32(o.Frames[codeAt:], uint32(header))
}

// appendReason appends a rejection record to the current reply, if there is a rejection and the client has asked for reasons.
func (enc *encoder) appendReason(c *connState, by *messages.Rejection) {
	if by != nil && by.Stage != clientcode.AtLimit.Stage && enc.isOwnClient(c) {
		c.pending.Frames = jute.AppendRejection(c.pending.Frames, by)
	}
}
