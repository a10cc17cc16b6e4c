package family

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

const historySize = 32

// Event describes a message to a stage, or a release by it. It refers to neither the message nor the receiver, so it keeps neither alive.
type Event struct {
	To    string       // the ID of an actor, or another name for the receiver
	Type  reflect.Type // nil if the event is not a message
	Note  string       // empty for a message that was delivered
	Items int
}

// History is a ring of the last events of one stage on one server, over all its instances. Any goroutine may use it.
type History struct {
	clock engine.Clock
	mu    sync.Mutex
	added uint64
	ring  [historySize]historyEntry
}

// historyEntry is a series of equal events, so that a periodic timer does not displace all others.
type historyEntry struct {
	Event
	lastUs int64 // monotonic microseconds
	times  int
}

// HistoryOf returns the history of the stage with the given ID.
func HistoryOf(rt *engine.Runtime, stage string) *History {
	type histories struct{ sync.Map }
	h, _ := engine.Shared(rt, func() *histories { return new(histories) }).LoadOrStore(stage, &History{clock: rt.Clock})
	return h.(*History)
}

// Add records an event. It does not allocate.
func (h *History) Add(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last := &h.ring[(h.added-1)%historySize]
	if h.added == 0 || last.Event != e {
		last = &h.ring[h.added%historySize]
		*last = historyEntry{Event: e}
		h.added++
	}
	last.lastUs = h.clock.MonoUs()
	last.times++
}

// Lines returns a line for each entry, oldest first. Times are local, as in the server's log, and names omit the guardian.
func (h *History) Lines() (lines []string) {
	startMs := h.clock.WallMs() - h.clock.MonoUs()/1000
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := h.added - min(h.added, historySize); i < h.added; i++ {
		e := h.ring[i%historySize]
		line := time.UnixMilli(startMs+e.lastUs/1000).Format("15:04:05.000 ") + e.To[strings.IndexByte(e.To, '/')+1:]
		if e.Type != nil {
			line += " " + e.Type.String()
		}
		if e.Note != "" {
			line += " " + e.Note
		}
		if e.Note != "" || e.Items > 0 {
			line += fmt.Sprintf(" items=%d", e.Items)
		}
		if e.times > 1 {
			line += fmt.Sprintf(" times=%d", e.times)
		}
		lines = append(lines, line)
	}
	return lines
}
