package connection

import "github.com/troupekeeper/troupe/messages"

// A slow custom stage can delay requests for longer than a session timeout. The client's pings then get no reply in two cases: the
// connection has stopped reading because too many requests are outstanding, or the reply waits behind others in a stage at BeforeReply.
// The connection therefore answers for the pipeline. While it is not reading, it also keeps the session alive, as it does for a limit.

// throttled reports whether the connection stops reading because of the number of requests that are outstanding in the whole server.
func (c *Conn) throttled(outstanding int64) bool {
	return c.outstanding > fewRequests && outstanding > c.opts.OutstandingLimit
}

// awaitsStages reports whether keepAliveForStages has work. outstanding is as for throttled.
func (c *Conn) awaitsStages(outstanding int64) bool {
	d := &c.delays
	d.throttled = d.throttled || c.throttled(outstanding)
	d.pingWaits = d.pingWaits && c.outstanding > 0
	return c.session != 0 && !c.inputEnded && (d.throttled || d.pingWaits)
}

// keepAliveForStages is keepAlive for a connection whose requests are all in the pipeline.
func (c *Conn) keepAliveForStages(silentMs, nowUs int64) messages.Outbox {
	d := &c.delays
	throttled := d.throttled
	if d.throttled = false; c.outstanding == 0 || c.inputEnded || !throttled && !d.pingWaits {
		return nil
	}
	if silentMs >= int64(c.timeout)/keepAlivesPerTimeout {
		d.pingWaits = false
		c.reply(messages.XidPing, messages.ErrOK)
	}
	if throttled {
		return c.touch(nowUs)
	}
	return nil
}
