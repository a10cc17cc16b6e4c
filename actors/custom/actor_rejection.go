package custom

import (
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// rejection returns the explanation that accompanies the error code of a rejected item.
func (a *wrapperActor) rejection(i *Item) *messages.Rejection {
	r := messages.NewRejection(a.stage.ID, i.reason)
	r.Reply = i.reply != nil
	return r
}

// logRejections logs rejected items. Clients can cause any number of rejections, so the rate is limited.
func (a *wrapperActor) logRejections(items []*Item) {
	limited := engine.Limited(a.env.Runtime)
	s := "stage " + a.stage.ID + " rejected a request"
	if items[0].reply != nil {
		s = "stage " + a.stage.ID + " rejected a reply"
	}
	for _, i := range items {
		line := limited.On(&a.env.Log, zerolog.InfoLevel, s)
		if line == nil {
			continue
		}
		line.Stringer("operation", i.Op()).Stringer("session", i.Session()).Str("code", i.verdict.Error())
		if path := i.Path(); path != "" {
			line.Str("path", text.Printable(path[:min(len(path), maxLoggedPath)]))
		}
		if reason := a.rejection(i).Reason; reason != "" && !a.mayQuotePlain(i) {
			line.Str("reason", text.Printable(reason))
		}
		line.Msg(s)
	}
}

// maxLoggedPath is the number of bytes of a rejected request's path that are logged.
const maxLoggedPath = 512
