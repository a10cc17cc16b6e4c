package join

import (
	"fmt"
	"strings"
)

// finding is what a candidate has found at one address or name.
type finding struct {
	where string
	kind  findingKind
	text  string // the problem, if no server that can admit members has responded
}

type findingKind uint8

// The kinds of findings.
const (
	unclear      findingKind = iota // the state of the server is unknown
	absent                          // the name has been unresolved for long enough
	incompatible                    // a server that cannot admit members
	self                            // this server
	other                           // a member, or another server that is looking for its ensemble
)

// silence describes a finding that is unclear or absent.
func (f finding) silence() string {
	return fmt.Sprintf("%s does not respond (%s)", f.where, strings.TrimSpace(f.text))
}

// refusals describes the incompatible servers, or returns "" if there are none.
func refusals(list []finding) string {
	var texts []string
	for _, f := range list {
		if f.kind == incompatible {
			texts = append(texts, f.where+" "+f.text)
		}
	}
	return strings.Join(texts, "; ")
}

// findings classifies the responses from the servers listed in Hosts.
func (b *Bootstrap) findings(round []Sighting, now int64) (list []finding) {
	for _, s := range round {
		f := finding{where: s.Host, text: s.Problem}
		switch p := s.Presence; {
		case s.Host == "" || (p.Process == 0 && !s.Final && (s.owner != 0 || otherFamilyResponds(round, s))):
			continue
		case s.Unresolved:
			f.kind = absent
		case s.Final:
			f.kind = incompatible
		case p.Process == 0:
		case p.Process == b.Process:
			f.kind = self
		default:
			f.kind = other
		}
		list = append(list, f)
	}
	b.awaitNames(list, now)
	return list
}

// awaitNames changes the finding for an unresolved name from absent to unclear as long as the name may still resolve later.
func (b *Bootstrap) awaitNames(list []finding, now int64) {
	if b.missing == nil {
		b.missing = map[string]int64{}
	}
	for i := range list {
		f := &list[i]
		if f.kind != absent {
			delete(b.missing, f.where)
			continue
		}
		if since, known := b.missing[f.where]; !known {
			b.missing[f.where] = now
		} else if b.Pod >= 0 && now-since >= unresolvedTimeoutMs {
			continue
		}
		f.kind, f.text = unclear, "the name does not resolve yet"
	}
}

// isFirst reports whether this server is pod 0 or, outside a StatefulSet, the only server at the first entry of Hosts. In both cases an
// entry of Hosts must resolve to this server.
func (b *Bootstrap) isFirst(list []finding) bool {
	own := false
	for _, f := range list {
		switch {
		case b.Pod >= 0:
			own = own || f.kind == self && b.Pod == 0
		case f.where != b.Hosts[0]:
		case f.kind != self:
			return false
		default:
			own = true
		}
	}
	return own
}
