package messages

import (
	"path"
	"strings"
)

// Find is a filter for nodes. A node must match all nonzero fields.
type Find struct {
	Name          string    // path.Match pattern for the node name; treated as a substring if it has none of *?[\
	Value         []byte    // substring of the node's data
	Owner         SessionID // session that owns the ephemeral node
	Ephemeral     bool
	LeastBytes    int   // minimum data size
	MostBytes     int   // maximum data size; 0 means no limit, and a negative value matches only empty data
	ChangedAfter  int64 // data modified at or after this time, in Unix milliseconds
	ChangedBefore int64 // data modified before this time
}

// FitsStat reports whether a node's Stat matches the filter.
func (f *Find) FitsStat(s *Stat) bool {
	size := int(s.DataLength)
	return (f.Owner == 0 || s.EphemeralOwner == int64(f.Owner)) && (!f.Ephemeral || s.EphemeralOwner != 0) &&
		size >= f.LeastBytes && (f.MostBytes == 0 || size <= max(f.MostBytes, 0)) &&
		(f.ChangedAfter == 0 || s.Mtime >= f.ChangedAfter) && (f.ChangedBefore == 0 || s.Mtime < f.ChangedBefore)
}

// HasPattern reports whether Name is a pattern and not a substring.
func (f *Find) HasPattern() bool { return strings.ContainsAny(f.Name, `*?[\`) }

// FitsName reports whether a node's name, the last element of its path, matches the filter. For a pattern, the work can grow with the
// product of both lengths.
func (f *Find) FitsName(name string) bool {
	if !f.HasPattern() {
		return strings.Contains(name, f.Name)
	}
	ok, err := path.Match(f.Name, name)
	return ok && err == nil
}
