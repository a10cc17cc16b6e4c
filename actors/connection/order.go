package connection

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Replies to pings and to authentication normally overtake earlier requests. A library that pairs them with requests by their order would
// then give one request the value of another, so they keep their order in the two situations in which that could happen.

// noteInput records that bytes have arrived, and whether they end an idle period of half the session timeout.
//
// The Rust crate zookeeper counts a ping reply as the reply to its oldest request. It pings only after it has been idle for two thirds of
// the timeout, but requests that are issued at that moment can precede the ping. Libraries that depend on early ping replies ping after a
// third of the timeout at the latest, so they are never idle for that long.
func (c *Conn) noteInput(nowUs int64) {
	if c.session != 0 && nowUs-c.lastInput >= int64(c.timeout)*1000/2 && !c.unanswered() && !c.reasons && !c.legacy {
		c.orderPingUntil = nowUs + int64(c.timeout)*1000/8
	}
	c.lastInput = nowUs
}

// unanswered reports whether the client waits for a reply.
func (c *Conn) unanswered() bool {
	return c.batch != nil || c.outstanding > 0 || c.delays.hasRequests()
}

// ping handles a ping. Only the first one, shortly after an idle period, waits for earlier requests.
func (c *Conn) ping(h jute.RequestHeader, size int, nowUs int64) {
	inOrder := nowUs < c.orderPingUntil && c.unanswered()
	c.orderPingUntil = 0
	c.overtaken++
	if inOrder {
		c.replyInOrder(h, messages.ErrOK, nowUs)
		return
	}
	c.delays.pinged = true
	c.pass(h, nil, size, nowUs)
}

// replyToAuth answers an auth packet after which the connection stays open. Like ZooKeeper's, the reply overtakes requests that are being
// executed. It does not overtake those that wait for a limit, because Kazoo and the crate zookeeper take it for their oldest request's.
func (c *Conn) replyToAuth(xid int32, code messages.ErrCode) {
	if c.delays.hasRequests() && !c.reasons {
		c.delayReply(jute.RequestHeader{Xid: xid, Op: messages.OpAuth}, code)
		return
	}
	c.reply(xid, code)
}

// replyInOrder sends a reply without a record after the replies to all earlier requests, and before those to all later ones.
func (c *Conn) replyInOrder(h jute.RequestHeader, code messages.ErrCode, nowUs int64) {
	if c.delays.queue.Len() > 0 {
		c.delayReply(h, code)
		return
	}
	h, body := placeholder(h, code)
	c.pass(h, body, 0, nowUs)
}

// placeholder returns a request that keeps the position of another one in all stages, and is answered with a code.
func placeholder(h jute.RequestHeader, code messages.ErrCode) (jute.RequestHeader, []byte) {
	r := stage.Rejected(&messages.Request{Op: h.Op}, code)
	return jute.RequestHeader{Xid: h.Xid, Op: r.Op}, r.Body
}
