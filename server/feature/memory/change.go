package memory

import (
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/server/feature"
)

// ChangeFindings reports if system, the current result of headroom.System, differs visibly from the one at the start.
func ChangeFindings(system int64) []feature.Finding {
	now := text.FormatSize(system)
	if before := text.FormatSize(headroom.SystemAtStart()); before != now && system != 0 {
		return []feature.Finding{{Code: "memory_limit_changed", Text: "its memory limit has changed from " + before + " to " + now +
			", but its own limits, such as maxTreeMemory, adapt only at a start: check that the tree fits, and then restart it"}}
	}
	return nil
}
