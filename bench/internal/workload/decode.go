//go:build unix

package workload

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/messages/textfile"
)

var (
	namePattern    = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	articlePattern = regexp.MustCompile(`^(an?|the) `)
)

// syntaxCauses explains errors whose causes the parser does not name. A cause applies if text matches the parser's error and pattern
// matches the file.
var syntaxCauses = []struct {
	text, pattern *regexp.Regexp
	explanation   string
}{
	{regexp.MustCompile(`UTF-8`), regexp.MustCompile(`\x{FFFD}`), "the line is not valid UTF-8; save the file as UTF-8"},
	{regexp.MustCompile(`line`), regexp.MustCompile(`(?m)^ *\t[ \t]*[^\s#]`), "the line is indented with a tab; use spaces"},
	{regexp.MustCompile(`line`), regexp.MustCompile(`(?m)(^ *|:)\x{A0}`), "the line contains a no-break space; use ordinary spaces"},
	{regexp.MustCompile(`token`), regexp.MustCompile("(?m)^```"), "the line is a Markdown code fence; remove it"},
}

// foreignFormats matches the starts of files that plainText cannot convert.
var foreignFormats = []struct {
	prefixes    []string
	explanation string
}{
	{[]string{gzipMagic}, "the file is compressed twice; decompress it first"},
	{[]string{"\x28\xb5\x2f\xfd", "\xfd7zXZ", "BZh", "PK\x03\x04"}, "the file is compressed, but not with gzip; decompress it first"},
}

const gzipMagic = "\x1f\x8b"

// plainText decompresses gzip data and converts UTF-16 to UTF-8.
func plainText(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte(gzipMagic)) {
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err == nil {
			data, err = io.ReadAll(io.LimitReader(r, maxFileBytes+1))
		}
		if err != nil {
			return nil, fmt.Errorf("the gzip data is truncated or damaged: %w", err)
		}
		if len(data) > maxFileBytes {
			return nil, fmt.Errorf("the decompressed gzip data is larger than the maximum of %s", formatBytes(maxFileBytes))
		}
	}
	for _, format := range foreignFormats {
		if slices.ContainsFunc(format.prefixes, func(prefix string) bool { return bytes.HasPrefix(data, []byte(prefix)) }) {
			return nil, errors.New(format.explanation)
		}
	}
	return textfile.Decode(data)
}

// decoder reads typed values from YAML nodes. It keeps the first error, and returns harmless values after it, so that callers need
// not check each value.
type decoder struct {
	source string
	scale  float64
	err    error
}

// document returns the root node of the only YAML document in data.
func (d *decoder) document(data []byte) (*yaml.Node, error) {
	stream := yaml.NewDecoder(bytes.NewReader(data))
	var root *yaml.Node
	for {
		var doc yaml.Node
		switch err := stream.Decode(&doc); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, fmt.Errorf("%s: the workload is empty; `troupe bench run --print mixed-ramp` prints an example", d.source)
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, d.syntaxError(data, err)
		case len(doc.Content) == 0 || doc.Content[0].ShortTag() == "!!null":
		case root != nil:
			return nil, fmt.Errorf("%s:%d: unexpected second YAML document: a file holds one workload", d.source, doc.Line)
		default:
			root = doc.Content[0]
		}
	}
}

// syntaxError converts an error of the YAML parser to the form FILE:LINE: CAUSE.
func (d *decoder) syntaxError(data []byte, err error) error {
	for _, cause := range syntaxCauses {
		if at := cause.pattern.FindIndex(data); at != nil && cause.text.MatchString(err.Error()) {
			return fmt.Errorf("%s:%d: invalid YAML: %s", d.source, 1+bytes.Count(data[:at[0]], []byte("\n")), cause.explanation)
		}
	}
	if syntax, ok := errors.AsType[*yaml.LoadError](err); ok && syntax.Mark.Line > 0 {
		return fmt.Errorf("%s:%d: invalid YAML: %s", d.source, syntax.Mark.Line, syntax.Message)
	}
	return fmt.Errorf("%s: invalid YAML: %s", d.source, strings.TrimPrefix(err.Error(), "yaml: "))
}

func (d *decoder) fail(n *yaml.Node, format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%s:%d: %s", d.source, n.Line, fmt.Sprintf(format, args...))
	}
}

// invalid reports a value of the wrong type or outside its range.
func (d *decoder) invalid(n *yaml.Node, key, want string) {
	got := strconv.Quote(n.Value)
	switch {
	case n.Kind == yaml.MappingNode:
		got = "(a mapping)"
	case n.Kind == yaml.SequenceNode && len(n.Content) == 0:
		got = "(an empty list)"
	case n.Kind == yaml.SequenceNode:
		got = "(a list)"
	case n.Value == "":
		got = "(no value)"
	}
	d.fail(n, "invalid %s %s: must be %s", key, got, want)
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// expand resolves the merge keys in n, and returns the number of values that n has if each alias is replaced by a copy. It visits each
// node once: counts has the results for anchors, and 0 while an anchor is being visited.
func (d *decoder) expand(n *yaml.Node, counts map[*yaml.Node]int) int {
	count, known := counts[resolve(n)]
	if known && count == 0 {
		d.fail(n, "alias *%s is cyclic: it refers to a value that contains it", n.Value)
	}
	if known || d.err != nil {
		return count
	}
	if n = resolve(n); n.Anchor != "" {
		counts[n] = 0
		defer func() { counts[n] = count }()
	}
	const bytesPerValue = 64 // a long scalar takes as long to parse as several short ones
	count = 1 + len(n.Value)/bytesPerValue
	for _, item := range n.Content {
		if count += d.expand(item, counts); count > maxValues {
			d.fail(item, "aliases expand the workload to more than %d values, which is the maximum; use count or repeat instead", maxValues)
			break
		}
	}
	if n.Kind == yaml.MappingNode && d.err == nil {
		d.merge(n)
	}
	return count
}

// merge replaces each merge key (<<) with the entries of the mappings that it names. The mapping's own keys take precedence, followed
// by those of earlier mappings.
func (d *decoder) merge(n *yaml.Node) {
	var content, sources []*yaml.Node
	origins := map[string]int{} // 0 for the mapping itself
	for pair := range slices.Chunk(n.Content, 2) {
		switch key, value := resolve(pair[0]), resolve(pair[1]); {
		case key.ShortTag() != "!!merge":
			content, origins[key.Value] = append(content, pair...), 0
		case value.Kind == yaml.SequenceNode:
			sources = append(sources, value.Content...)
		default:
			sources = append(sources, pair[1])
		}
	}
	for i, source := range sources {
		if resolve(source).Kind != yaml.MappingNode {
			d.fail(source, "invalid merge key: << requires a mapping or a list of mappings, as in `<<: *defaults`")
			return
		}
		for pair := range slices.Chunk(resolve(source).Content, 2) {
			key := resolve(pair[0]).Value
			if origin, ok := origins[key]; !ok || origin == i+1 { // entries reports duplicates within one mapping
				content, origins[key] = append(content, pair...), i+1
			}
		}
	}
	n.Content = content
}

// entries calls visit for each key of a mapping, in the order of the file.
func (d *decoder) entries(n *yaml.Node, what string, visit func(key, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		d.invalid(n, articlePattern.ReplaceAllString(what, ""), "a mapping of keys to values")
		return
	}
	seen := map[string]int{}
	for i := 0; i+1 < len(n.Content) && d.err == nil; i += 2 {
		key := resolve(n.Content[i])
		if line, ok := seen[key.Value]; ok {
			d.fail(key, "duplicate key %q in %s: already defined in line %d", key.Value, what, line)
		}
		seen[key.Value] = key.Line
		visit(key, resolve(n.Content[i+1]))
	}
}

// fields is a mapping with a fixed set of keys.
type fields struct {
	*decoder
	node   *yaml.Node
	what   string
	values map[string]*yaml.Node
}

// fields reads a mapping that may contain only the given keys.
func (d *decoder) fields(n *yaml.Node, what string, keys ...string) fields {
	f := fields{decoder: d, node: n, what: what, values: map[string]*yaml.Node{}}
	d.entries(n, what, func(key, value *yaml.Node) {
		if !slices.Contains(keys, key.Value) {
			d.fail(key, "unknown key %q in %s: must be one of %s", key.Value, what, strings.Join(keys, ", "))
		}
		f.values[key.Value] = value
	})
	return f
}

func (f fields) has(key string) bool { return f.values[key] != nil }

func (f fields) require(keys ...string) {
	for _, key := range keys {
		if !f.has(key) {
			f.fail(f.node, "missing key %q in %s", key, f.what)
		}
	}
}

// list returns the items of a non-empty list, or nil if the key is absent.
func (f fields) list(key string) []*yaml.Node {
	n := f.values[key]
	if n == nil || f.err != nil {
		return nil
	}
	if n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		f.invalid(n, key, "a list with at least one item")
		return nil
	}
	return f.oneOrMore(key)
}

// oneOrMore is like list, but also accepts a single item in place of the list.
func (f fields) oneOrMore(key string) []*yaml.Node {
	n := f.values[key]
	switch {
	case n == nil || f.err != nil:
		return nil
	case n.Kind != yaml.SequenceNode || len(n.Content) == 0:
		return []*yaml.Node{n}
	}
	items := make([]*yaml.Node, len(n.Content))
	for i, item := range n.Content {
		items[i] = resolve(item)
	}
	return items
}

func (d *decoder) name(n *yaml.Node, what string) string {
	if !namePattern.MatchString(n.Value) {
		d.invalid(n, what, "1 to 64 letters, digits, dots, hyphens or underscores, starting with a letter or digit")
	}
	return n.Value
}

func (d *decoder) integerOf(n *yaml.Node, key string, low, high int) int {
	v, err := notation.Count(n.Value)
	if err != nil || v < int64(low) || v > int64(high) {
		d.invalid(n, key, fmt.Sprintf("an integer from %d to %d", low, high))
		return low
	}
	return int(v)
}

func (f fields) integer(key string, absent, low, high int) int {
	if !f.has(key) {
		return absent
	}
	return f.integerOf(f.values[key], key, low, high)
}

// scaled applies the scale to a count. It leaves 0 unchanged, and otherwise returns at least 1.
func (d *decoder) scaled(count int) int {
	if count == 0 {
		return 0
	}
	return int(max(1, min(math.Round(float64(count)*d.scale), maxCount)))
}

func (d *decoder) numberOf(n *yaml.Node, key string, low, high float64) float64 {
	v, err := notation.Number(n.Value)
	if err != nil || v < low || v > high {
		d.invalid(n, key, fmt.Sprintf("a number from %v to %.0f", low, high))
		return low
	}
	return v
}

func (f fields) duration(key string, low, high time.Duration) time.Duration {
	if !f.has(key) {
		return 0
	}
	v, err := notation.Duration(f.values[key].Value)
	if err != nil || v < low || v > high {
		f.invalid(f.values[key], key, fmt.Sprintf("a duration with a unit, such as 250ms or 10s, from %v to %.0fh", low, high.Hours()))
		return low
	}
	return v
}

func (f fields) boolean(key string, absent bool) (v bool) {
	if !f.has(key) {
		return absent
	}
	n := f.values[key]
	if unquoted := (yaml.Node{Kind: yaml.ScalarNode, Value: n.Value}); unquoted.ShortTag() == "!!null" || unquoted.Decode(&v) != nil {
		f.invalid(n, key, "true or false")
	}
	return v
}

// choice returns the index of the key's value in choices, or 0 if the key is absent.
func (f fields) choice(key string, choices ...string) int {
	if !f.has(key) {
		return 0
	}
	i := slices.Index(choices, f.values[key].Value)
	switch {
	case i >= 0:
	case len(choices) == 0:
		f.fail(f.values[key], "invalid %s %q: the workload defines none", key, f.values[key].Value)
	default:
		f.invalid(f.values[key], key, "one of "+strings.Join(choices, ", "))
	}
	return max(0, i)
}
