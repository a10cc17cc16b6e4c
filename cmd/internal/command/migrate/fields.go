package migrate

import (
	"fmt"
	"slices"
	"strings"
)

// What is a set of node fields to compare.
type What uint16

// The fields that can be compared. Existence is always compared.
const (
	Existence What = 1 << iota
	Data
	ACL
	Version // data version
	Cversion
	Aversion
	Czxid
	Mzxid
	Pzxid
	Ctime
	Mtime
	Owner // owner session of an ephemeral node

	// Everything includes all fields.
	Everything = Owner<<1 - 1
)

var whatNames = []struct {
	name string
	what What
}{
	{"existence", Existence}, {"data", Data}, {"acl", ACL},
	{"version", Version}, {"cversion", Cversion}, {"aversion", Aversion},
	{"czxid", Czxid}, {"mzxid", Mzxid}, {"pzxid", Pzxid},
	{"ctime", Ctime}, {"mtime", Mtime}, {"owner", Owner},
	{"versions", Version | Cversion | Aversion}, {"zxids", Czxid | Mzxid | Pzxid}, {"times", Ctime | Mtime},
}

// WhatNames returns the names that ParseWhat accepts.
func WhatNames() []string {
	names := make([]string, 0, len(whatNames))
	for _, n := range whatNames[1:] { // existence cannot be deselected
		names = append(names, n.name)
	}
	return names
}

// String returns the name of a field or of a named group of fields.
func (w What) String() string {
	for _, n := range whatNames {
		if n.what == w {
			return n.name
		}
	}
	return fmt.Sprintf("what %#x", uint16(w))
}

// MarshalText returns the name, for JSON.
func (w What) MarshalText() ([]byte, error) { return []byte(w.String()), nil }

// ParseWhat parses a comma-separated list of field names.
func ParseWhat(text string) (What, error) {
	var all What
	for name := range strings.SplitSeq(text, ",") {
		i := slices.Index(WhatNames(), strings.ToLower(strings.TrimSpace(name)))
		if i < 0 {
			return 0, fmt.Errorf("unknown field %q: valid fields are %s", name, strings.Join(WhatNames(), ", "))
		}
		all |= whatNames[i+1].what
	}
	return all, nil
}

// UnmarshalText parses a name from JSON.
func (w *What) UnmarshalText(text []byte) error {
	for _, n := range whatNames {
		if n.name == string(text) {
			*w = n.what
			return nil
		}
	}
	return fmt.Errorf("unknown field %q", text)
}
