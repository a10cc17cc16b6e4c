package join

import (
	"fmt"
	"strings"
)

// finding is what a candidate has found at one address or name.
type finding struct {
	where   string
	kind    findingKind
	text    string // the problem, if the kind is unclear or incompatible
	address string // the election address, if the kind is member
}

type findingKind uint8

// The kinds of findings.
const (
	unclear      findingKind = iota // the state of the server is unknown
	absent                          // the name has been unresolved for long enough
	incompatible                    // a server that cannot admit members
	self                            // this server
	waiting                         // another server that is looking for its ensemble
	bootstrapper                    // a waiting server that would bootstrap an ensemble
	member                          // a member of an ensemble
)

// verdict is the conclusion from the findings.
type verdict struct {
	member    string // the member to ask for admission, if any
	bootstrap bool   // bootstrap an ensemble
	waits     string // the reason to wait
	fails     string // the reason why this server can never be admitted
}

// judge decides what a server does next. The argument named first specifies whether this server is the one that may bootstrap an
// ensemble. Even then, it bootstraps only if all other servers respond that they are waiting too, because an unreachable server may
// belong to an ensemble with data.
func judge(list []finding, first bool) verdict {
	var open, begins, refusals []string
	found := false
	for _, f := range list {
		switch f.kind {
		case member:
			return verdict{member: f.address}
		case self:
			found = true
		case unclear:
			open = append(open, f.where+" ("+f.text+")")
		case bootstrapper:
			begins = append(begins, f.where)
		case incompatible:
			refusals = append(refusals, f.where+" "+f.text)
		}
	}
	switch {
	case len(refusals) > 0:
		return verdict{fails: strings.Join(refusals, "; ")}
	case !first && len(open) > 0:
		return verdict{waits: "no member responds: " + strings.Join(open, ", ")}
	case !first:
		return verdict{waits: "no server has bootstrapped an ensemble yet; the first host of --join, or pod 0 of a StatefulSet, will do so"}
	case len(open) > 0:
		return verdict{waits: "cannot determine whether an ensemble exists at " + strings.Join(open, ", ") +
			": start that server, or remove it from --join"}
	case len(begins) > 0:
		return verdict{waits: fmt.Sprintf("%s would also bootstrap an ensemble: give all servers the same --join", strings.Join(begins, ", "))}
	case !found:
		return verdict{waits: "this server cannot bootstrap an ensemble because it is not among the --join hosts; its own name may not resolve " +
			"yet"}
	}
	return verdict{bootstrap: true}
}
