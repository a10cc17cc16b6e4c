package migrate

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// exempt is a rule that allows some fields of the matching nodes to differ.
type exempt struct {
	names []string // path components; "*" matches any one, "**" any number
	what  What
	below bool // the rule also covers all descendants
}

// mustDiffer covers the nodes that each service maintains for itself.
var mustDiffer = []exempt{
	{pathNames(messages.ConfigPath), Everything, true}, // lists the service's own members; absent in 3.4
	{pathNames(messages.ConsumersPath), Everything, true},
	{pathNames(messages.CodecsPath), Everything, true},
	{pathNames(messages.UsersPath), Everything, true},
	{pathNames(messages.LimitsPath), Everything, true},
	{pathNames(messages.SystemPath), Cversion | Pzxid, false}, // these reflect the creation of the nodes above
	{append(pathNames(messages.QuotaPath), "**", messages.QuotaStatNode), Data, false},
}

func pathNames(path string) []string {
	if path == messages.RootPath {
		return nil
	}
	return strings.Split(path[1:], "/")
}

// ignorePath returns a rule that ignores a node and its descendants. The component * matches any name.
func ignorePath(path string) exempt { return exempt{pathNames(path), Everything, true} }

// of returns the fields that may differ for the node with these path components.
func (e *exempt) of(names []string) What {
	if matches(e.names, names, e.below) {
		return e.what
	}
	return 0
}

func matches(pattern, names []string, below bool) bool {
	for i, p := range pattern {
		if p == "**" {
			for skip := range len(names) - i + 1 {
				if matches(pattern[i+1:], names[i+skip:], below) {
					return true
				}
			}
			return false
		}
		if i >= len(names) || p != "*" && p != names[i] {
			return false
		}
	}
	return below || len(pattern) == len(names)
}
