package final

import (
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// noteIfFailed offers a delivery without a transaction to the list of the slowest writes. began and now are the times at which final
// started and finished its batch.
func (a *finalActor) noteIfFailed(d *messages.Delivery, began, now int64) {
	var code messages.ErrCode
	r := d.Request
	if r.Op == messages.OpRejected {
		code, r = stage.RejectedAs(&d.Request)
	} else {
		code = d.Refusal.Err
	}
	if code == messages.ErrOK || !r.Op.IsWrite() || r.Op == messages.OpCreateSession || r.Received == 0 || r.Conn == 0 {
		return
	}
	a.env.Metrics.Timeline.Failed(&r, code, began, now, func() (path string, wallMs int64) {
		path = requestPath(&r)
		if parts := partsOf(&r); len(parts) > 0 {
			path = parts[0].Path
		}
		if !messages.ValidPath(path + "0") { // the path of a sequential node may end in a slash
			path = ""
		}
		return strings.Clone(path), a.env.Clock.WallMs()
	})
}
