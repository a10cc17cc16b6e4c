package metric

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxKeys is the number of keys in a set, because each key uses memory in this process and in Prometheus.
	maxKeys = 256
	// maxKeyBytes is the maximum length of a key.
	maxKeyBytes = 256
	// otherKeys is the key under which all keys that cannot have a series of their own are merged.
	otherKeys = "(others)"
)

// Key returns the key under which name is counted in a set of at most `limit` keys. Keys become metric labels and parts of mntr lines,
// and often come from clients. The result is therefore "(others)" if name is empty, longer than 256 bytes, not valid UTF-8 or contains
// control characters, or if it is new and the set is full. The result does not share memory with name, which may be part of a long
// path.
func Key[V any](set map[string]V, name string, limit int) string {
	if name == "" || len(name) > maxKeyBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return otherKeys
	}
	if _, known := set[name]; !known && len(set) >= limit {
		return otherKeys
	}
	return strings.Clone(name)
}
