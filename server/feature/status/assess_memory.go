package status

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/memory"
)

// The codes of findings about the tree's memory limit.
const (
	MemoryLow  = "memory_low"
	MemoryFull = "memory_full"
)

// TreeMemory describes the size of a server's tree and the limit that applies to it.
type TreeMemory struct {
	UsedBytes   int64             `json:"used_bytes"`
	LimitBytes  int64             `json:"limit_bytes"`  // the lowest limit of this server and the voters; 0 if there is none
	LimitMember messages.ServerID `json:"limit_member"` // the server that has that limit; 0 if standalone
}

func (t *TreeMemory) percent() float64 {
	if t == nil || t.LimitBytes == 0 {
		return 0
	}
	return 100 * float64(t.UsedBytes) / float64(t.LimitBytes)
}

// memory adds one finding for the limit of the voters, and one for each observer that has a lower limit, which the leader does not enforce.
func (a *assessment) memory() {
	var fullest *TreeMemory
	for i := range a.Members {
		m := &a.Members[i]
		if m.Facts == nil || m.Facts.TreeMemory.percent() < memory.WarningPercent {
			continue
		}
		switch t := m.Facts.TreeMemory; {
		case m.Role == messages.Observer.String() && t.LimitMember == m.ID:
			a.findMemory(t, "the leader does not enforce an observer's limit, so give that server more memory")
		case t.percent() > fullest.percent():
			fullest = t
		}
	}
	switch {
	case fullest == nil:
	case fullest.percent() >= 100:
		a.findMemory(fullest, "writes that grow the tree are rejected, so delete nodes or raise maxTreeMemory")
	default:
		a.findMemory(fullest, "at 100%, writes that grow the tree are rejected, so delete nodes or raise maxTreeMemory")
	}
}

func (a *assessment) findMemory(t *TreeMemory, consequence string) {
	code, owner := MemoryLow, Member{ID: t.LimitMember}
	if t.percent() >= 100 {
		code = MemoryFull
	}
	a.find(code, Degraded, t.LimitMember, "the tree uses %d%% of the memory limit of %s (%s of %s): %s",
		int(t.percent()), owner.name(), text.FormatSize(t.UsedBytes), text.FormatSize(t.LimitBytes), consequence)
}
