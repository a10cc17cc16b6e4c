package words

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// namesNodes is implemented by every result that contains node names. Over HTTP, ACLs decide which of them the caller sees. Four-letter
// words have no authenticated caller, and show all names as in ZooKeeper.
type namesNodes interface {
	// hide returns the result without the names that the filter hides, and with their number in the field "hidden".
	hide(visible *access.Filter) commandResult
}

// hiddenCount is absent from a complete response, which therefore has exactly ZooKeeper's fields.
type hiddenCount struct {
	Hidden int `json:"hidden,omitempty"`
}

// visibleTo returns the part of a result that the caller may see.
func (env *Environment) visibleTo(by Operator, result commandResult) commandResult {
	r, ok := result.(namesNodes)
	if !ok || by.Role == access.Admin {
		return result
	}
	return r.hide(access.NewFilter(env.View(), env.Auth, access.Caller{IDs: by.IDs}))
}

func hideBySession(visible *access.Filter, paths map[messages.SessionID][]string) (count hiddenCount) {
	for session, all := range paths {
		shown, hidden := visible.Paths(slices.Clone(all))
		paths[session] = shown
		count.Hidden += hidden
	}
	return count
}

func (r dumpResult) hide(visible *access.Filter) commandResult {
	return struct {
		dumpResult
		hiddenCount
	}{r, hideBySession(visible, r.Ephemerals)}
}

func (r wchcResult) hide(visible *access.Filter) commandResult {
	return struct {
		wchcResult
		hiddenCount
	}{r, hideBySession(visible, r.Paths)}
}

func (r wchpResult) hide(visible *access.Filter) commandResult {
	all := len(r.Sessions)
	r.Sessions = slices.DeleteFunc(r.Sessions, func(p watchedPath) bool { return !visible.Path(p.path) })
	return struct {
		wchpResult
		hiddenCount
	}{r, hiddenCount{all - len(r.Sessions)}}
}

func (r writesResult) hide(visible *access.Filter) commandResult {
	var count hiddenCount
	for i := range r.Writes {
		if w := &r.Writes[i]; !visible.PastPath(w.Path) {
			w.Path = ""
			count.Hidden++
		}
	}
	return struct {
		writesResult
		hiddenCount
	}{r, count}
}

func (r stagesResult) hide(visible *access.Filter) commandResult {
	var count hiddenCount
	for i := range r.Stages {
		s := &r.Stages[i]
		var truncated bool
		if s.LastFailure, truncated = visible.Cause(config.HideSecrets(s.LastFailure)); truncated {
			count.Hidden++
		}
		for n := range s.Rejections {
			if s.Rejections[n].hide(visible) {
				count.Hidden++
			}
		}
	}
	return struct {
		stagesResult
		hiddenCount
	}{r, count}
}

// hide removes the path and the reason unless the caller may see them, and reports whether it removed anything. A reason may quote the
// values of the request, so the caller must be allowed to read every node that the request names.
func (r *stageRejection) hide(visible *access.Filter) (hidden bool) {
	if !visible.PastPath(r.Path) {
		r.Path, hidden = "", true
	}
	if r.StageReason == "" || visible.All() {
		return hidden
	}
	nodes, known := r.source.Nodes()
	if hidden || !known || slices.ContainsFunc(nodes, func(c custom.Change) bool { return !visible.Value(c.Path, c.ACL) }) {
		r.StageReason = ""
		return true
	}
	r.StageReason, hidden = visible.Line(r.StageReason)
	return hidden
}

func (r mntrResult) hide(visible *access.Filter) commandResult {
	if visible.TopLevel() {
		return r
	}
	var shown fields
	for i, f := range r.fields {
		if !strings.Contains(f.key, access.NamespaceMetric) || visible.Namespace(r.namespaces[i]) {
			shown = append(shown, f)
		}
	}
	if hidden := len(r.fields) - len(shown); hidden > 0 {
		shown = append(shown, field{"hidden", hidden})
	}
	return shown
}
