package commands

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// search holds the criteria of find: those that the server evaluates, and those that are checked locally.
type search struct {
	client.Find
	minBytes, maxBytes int      // bounds on the value size
	types              []string // nil matches any type
	depth              int      // maximum depth below the root; -1 means unlimited
}

// Node types.
const (
	typePersistent = "persistent"
	typeEphemeral  = "ephemeral"
	typeContainer  = "container"
	typeTTL        = "ttl"
)

var nodeTypes = []string{typePersistent, typeEphemeral, typeContainer, typeTTL}

// typeOf returns a node's type. Container and TTL nodes appear as persistent if the server does not report them.
func typeOf(n *client.Walked) string {
	switch {
	case n.Stat.EphemeralOwner != 0 || n.Owner.IsEphemeral():
		return typeEphemeral
	case n.Owner.IsContainer():
		return typeContainer
	case n.Owner.TTL() > 0:
		return typeTTL
	}
	return typePersistent
}

// matches checks the criteria that the server does not evaluate.
func (s *search) matches(root string, n *client.Walked) (bool, error) {
	if n.Creates < 0 && (slices.Contains(s.types, typeContainer) || slices.Contains(s.types, typeTTL)) {
		return false, errors.New("this server does not identify container and TTL nodes: -type must be persistent or ephemeral")
	}
	bytes := int(n.Stat.DataLength)
	return bytes >= s.minBytes && bytes <= s.maxBytes && (s.types == nil || slices.Contains(s.types, typeOf(n))) &&
		(s.depth < 0 || depthBelow(root, n.Path) <= s.depth), nil
}

// depthBelow returns how many levels node is below root.
func depthBelow(root, node string) int {
	if node == root {
		return 0
	}
	return strings.Count(strings.TrimPrefix(node, strings.TrimSuffix(root, "/")), "/")
}

func readSearch(a Arguments, now time.Time) (*search, error) {
	s := &search{maxBytes: math.MaxInt32, depth: -1}
	for _, o := range []struct {
		name string
		read func(text string) error
	}{
		{"name", s.readName}, {"type", s.readTypes}, {"size", s.readSize}, {"owner", s.readOwner},
		{"mtime", func(text string) error { return s.readAge(text, now) }},
		{"maxdepth", func(text string) (err error) {
			if s.depth, err = strconv.Atoi(text); err != nil || s.depth < 0 {
				return errors.New("expected a number of levels, 0 for the node itself")
			}
			return nil
		}},
	} {
		for _, text := range a.set[o.name] {
			if err := o.read(text); err != nil {
				return nil, a.Misuse("-%s %q: %v", o.name, text, err)
			}
		}
	}
	s.Value = []byte(a.value("value"))
	if a.has("ephemeral") {
		s.types = []string{typeEphemeral}
	}
	s.Ephemeral = len(s.types) == 1 && s.types[0] == typeEphemeral
	s.LeastBytes = s.minBytes
	if s.maxBytes < math.MaxInt32 {
		s.MostBytes = s.maxBytes // the server treats 0 as no limit, so search.matches checks a limit of 0 locally
	}
	return s, nil
}

// readName parses a pattern that must match the whole name, as in find(1).
func (s *search) readName(text string) error {
	text = strings.ReplaceAll(text, "[!", "[^")
	if _, err := path.Match(text, ""); err != nil {
		return errors.New("invalid pattern: every [ needs a ], and a \\ must be followed by a character")
	}
	if s.Name = text; !strings.ContainsAny(text, `*?[\`) {
		s.Name = `\` + text // otherwise the server would match substrings
	}
	return nil
}

func (s *search) readTypes(text string) error {
	for name := range strings.SplitSeq(text, ",") {
		at := slices.IndexFunc(nodeTypes, func(t string) bool { return name == t || name == t[:1] })
		if at < 0 {
			return fmt.Errorf("expected one of %s, or its first letter", strings.Join(nodeTypes, ", "))
		}
		s.types = append(s.types, nodeTypes[at])
	}
	return nil
}

func (s *search) readOwner(text string) (err error) {
	s.Owner, err = subtree.ParseSession(text)
	return err
}

// parseQuantity parses a number with an optional sign (+ for more, - for less) and a unit.
func parseQuantity(text string, units map[string]int64) (sign byte, n, unit int64, err error) {
	if text != "" && (text[0] == '+' || text[0] == '-') {
		sign, text = text[0], text[1:]
	}
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
	unit, known := units[strings.ToLower(text[len(digits):])]
	n, err = strconv.ParseInt(digits, 10, 64)
	if err != nil || !known || n < 0 || n > math.MaxInt64/2/unit {
		return 0, 0, 0, errors.New("invalid number or unit")
	}
	return sign, n, unit, nil
}

var sizeUnits = map[string]int64{"": 1, "c": 1, "b": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30}

// readSize parses a size, optionally prefixed with + for larger or - for smaller.
func (s *search) readSize(text string) error {
	sign, n, low, high, err := parseSize(text)
	bytes := func(n int64) int { return int(min(n, math.MaxInt32)) }
	switch {
	case err != nil || sign == '-' && n == 0:
		return errors.New("expected bytes or a number with k, M or G, optionally prefixed with + for larger or - for smaller, such as +10k")
	case sign == '+':
		s.minBytes = max(s.minBytes, bytes(n+1))
	case sign == '-':
		s.maxBytes = min(s.maxBytes, bytes(n-1))
	default:
		s.minBytes, s.maxBytes = max(s.minBytes, bytes(low)), min(s.maxBytes, bytes(high))
	}
	return nil
}

// parseSize returns a size in bytes. For a size without a sign, it also returns the range of sizes that match. As in find(1), 10k
// matches the sizes that round up to 10k. A size in the format of the du and tree commands, such as "1.5 KiB", matches every size that
// those commands print as that text.
func parseSize(s string) (sign byte, n, low, high int64, err error) {
	if lower := strings.ToLower(s); !strings.HasSuffix(lower, "ib") && !strings.HasSuffix(lower, " b") {
		sign, n, unit, err := parseQuantity(s, sizeUnits)
		return sign, n * unit, (n-1)*unit + 1, n * unit, err
	}
	if s[0] == '+' || s[0] == '-' {
		sign = s[0]
		s = s[1:]
	}
	size, err := subtree.ParseSize(s)
	n = int64(size)
	same := func(other int) bool { return text.FormatSize(int64(other)) == text.FormatSize(n) }
	above := sort.Search(math.MaxInt32-size, func(i int) bool { return !same(size + i) })
	return sign, n, int64(sort.Search(size, same)), n + int64(above) - 1, err
}

// readAge parses an age. As in find(1), a bare number counts days, and an age of n units without a sign matches ages in the range [n, n+1).
func (s *search) readAge(text string, now time.Time) error {
	age, err := notation.DurationIn(text, notation.Day)
	if err != nil || age.Abs().Milliseconds() > now.UnixMilli() {
		return errors.New("expected days or a number with s, m, h or d, optionally prefixed with - for newer or + for older, such as -1h or +7d")
	}
	lastUnit, _ := notation.DurationIn("1"+text[strings.LastIndexAny(text, "0123456789.")+1:], notation.Day) // a part of the valid age
	unit := max(lastUnit.Milliseconds(), 1)
	at := now.UnixMilli() - age.Abs().Milliseconds()
	after, before := int64(0), int64(math.MaxInt64)
	switch text[0] {
	case '-':
		after = at + 1
	case '+':
		before = at
	default:
		after, before = at-unit+1, at+1
	}
	s.ChangedAfter = max(s.ChangedAfter, after)
	if s.ChangedBefore == 0 || before < s.ChangedBefore {
		s.ChangedBefore = before
	}
	return nil
}
