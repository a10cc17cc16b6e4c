package custom

import (
	"reflect"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
)

// Observed implements family.Owner. It omits the shutdown of an instance, which would displace the messages that explain its failure.
// It does not settle the items of a dropped message, because the stage may have kept a copy and still release them.
func (h *host) Observed(to string, msg any, dropped bool) {
	if h.stopped.Load() {
		return
	}
	e := family.Event{To: to, Type: reflect.TypeOf(msg)}
	if dropped {
		e.Note, e.Items = "dropped", len(itemsOf(msg))
	} else if batch, ok := msg.(*Batch); ok && batch != nil {
		e.Items = len(batch.Items)
	}
	h.history.Add(e)
	if dropped && e.Items > 0 {
		text := "stage " + h.spec.ID + " dropped a message with items"
		engine.Limited(h.env.env.Runtime).On(&h.env.Log, zerolog.WarnLevel, text).Str("receiver", to).
			Stringer("message_type", e.Type).Int("items", e.Items).Msg(text + ": its receiver has stopped or does not exist")
	}
}

// deadLetter receives all events of the actor system. A dead letter does not name the actor that sent it, so it belongs to this stage
// if its receiver or one of its items does. The family itself reports a response without a receiver.
func (h *host) deadLetter(event any) {
	d, ok := event.(*actor.DeadLetterEvent)
	if !ok || d.PID == nil {
		return
	}
	switch d.Message.(type) {
	case actor.SystemMessage, *callResult: // the items of a result have sequence numbers, which could be mistaken for tickets
		return
	}
	if strings.HasPrefix(d.PID.Id, "stage."+h.spec.ID+"$") || slices.ContainsFunc(itemsOf(d.Message), h.holds) {
		h.Observed(d.PID.Id, d.Message, true)
	}
}

// holds reports whether this instance has yet to release the item.
func (h *host) holds(item Item) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, held := h.held[item.seq]
	return held
}

// recordRelease records a release, of whose items the host has accepted the given number. It omits items that the server has settled.
func (h *host) recordRelease(items []Item, accepted int) {
	if len(items) == 0 || items[0].verdict == abandoned || h.stopped.Load() {
		return
	}
	if accepted > 0 {
		h.history.Add(family.Event{To: "server", Note: "release", Items: accepted})
	}
	if accepted < len(items) {
		h.history.Add(family.Event{To: "server", Note: "ignored release", Items: len(items) - accepted})
	}
}
