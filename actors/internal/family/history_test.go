package family

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestHistoryKeepsTheLastEventsAndCountsRepetitions(t *testing.T) {
	f, _, clock := newFamily(t)
	h := HistoryOf(f.rt, "mine")
	for i := range 100 {
		h.Add(Event{To: "stage.mine$-1/actor", Items: i})
	}
	for range 100 {
		clock.Advance(time.Second, func() {})
		h.Add(Event{To: "stage.mine$-2/actor/child", Type: reflect.TypeFor[string]()})
	}
	lines := h.Lines()
	last := time.UnixMilli(clock.WallMs()).Format("15:04:05.000") + " actor/child string times=100"
	if len(lines) != historySize || !strings.HasSuffix(lines[0], " actor items=69") || lines[historySize-1] != last {
		t.Errorf("got %q", lines)
	}
}

func TestHistoryAddDoesNotAllocate(t *testing.T) {
	f, _, _ := newFamily(t)
	h, items := HistoryOf(f.rt, "mine"), 0
	add := func() {
		items++
		h.Add(Event{To: "actor", Type: reflect.TypeOf(h), Items: items})
	}
	if n := testing.AllocsPerRun(100, add); n != 0 {
		t.Errorf("%v allocations per event", n)
	}
}
