package status

import (
	"cmp"
	"slices"
	"strings"
)

// unresolved describes the host names that keep a responding member from dialing another one, or returns "".
func (a *assessment) unresolved() string {
	return cmp.Or(a.loopback(), a.describeNames(func(n UnresolvedName) bool { return !n.Cached }))
}

// loopback describes the first member that listens on a loopback address by mistake, or returns "".
func (a *assessment) loopback() string {
	for _, m := range a.Members {
		if m.Facts != nil && m.Facts.Loopback != "" {
			return m.Facts.Loopback
		}
	}
	return ""
}

// names adds a finding if the name of a running member does not resolve. Kubernetes removes the name of a pod that is down, so the name of
// a member that does not respond is only a symptom.
func (a *assessment) names() {
	if text := a.loopback(); text != "" {
		a.find("name_on_loopback", Note, 0, "%s", text)
	}
	if text := a.describeNames(func(n UnresolvedName) bool { return a.responds(n.Server) && !n.Cached }); text != "" {
		a.find(namesUnresolved, Degraded, 0, "%s, so some members cannot connect to each other", text)
	} else if text := a.describeNames(func(n UnresolvedName) bool { return a.responds(n.Server) }); text != "" {
		a.find(namesUnresolved, Note, 0, "%s: the members use the last known addresses, but a member that is restarted "+
			"cannot rejoin until DNS works", text)
	}
}

// describeNames describes the selected host names that any responding member cannot resolve, or returns "".
func (a *assessment) describeNames(selected func(UnresolvedName) bool) string {
	var hosts []string
	for _, m := range a.Members {
		if m.Facts == nil {
			continue
		}
		for _, n := range m.Facts.Unresolved {
			if selected(n) {
				hosts = append(hosts, n.Host)
			}
		}
	}
	if len(hosts) == 0 {
		return ""
	}
	slices.Sort(hosts)
	return "DNS does not resolve " + strings.Join(slices.Compact(hosts), ", ")
}
