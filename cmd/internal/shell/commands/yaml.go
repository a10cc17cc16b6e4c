package commands

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/messages/text"
)

// treeOf converts a value to a YAML tree through its JSON encoding, which preserves the field names and their order.
func treeOf(value any) (*yaml.Node, error) {
	var text bytes.Buffer
	if err := PrintJSON(&text, value); err != nil {
		return nil, err
	}
	d := json.NewDecoder(&text)
	d.UseNumber()
	return readTree(d)
}

func readTree(d *json.Decoder) (*yaml.Node, error) {
	token, err := d.Token()
	if err != nil {
		return nil, err
	}
	n := &yaml.Node{}
	switch v := token.(type) {
	case json.Delim:
		if n.Kind, n.Tag = yaml.SequenceNode, "!!seq"; v == '{' {
			n.Kind, n.Tag = yaml.MappingNode, "!!map"
		}
		for d.More() { // keys are separate nodes, as in yaml.Node
			inner, err := readTree(d)
			if err != nil {
				return nil, err
			}
			n.Content = append(n.Content, inner)
		}
		_, err = d.Token()
		return n, err
	case string:
		n = textNode(v)
	case json.Number:
		n.Kind, n.Tag, n.Value = yaml.ScalarNode, "!!int", v.String()
		if _, err := v.Int64(); err != nil {
			n.Tag = "!!float"
		}
	case bool:
		n.Kind, n.Tag, n.Value = yaml.ScalarNode, "!!bool", fmt.Sprint(v)
	case nil:
		n.Kind, n.Tag, n.Value = yaml.ScalarNode, "!!null", "null"
	}
	return n, nil
}

// isOtherType reports whether some reader does not take a plain scalar for a string. The encoder knows only the rules of YAML 1.2, but
// PyYAML, SnakeYAML and Ruby follow YAML 1.1 (https://yaml.org/type/), each with its own extensions.
func isOtherType(s string) bool {
	if s != "" && (isLetter(s[0]) || s[0] == '/') {
		return slices.ContainsFunc(reservedWords, func(word string) bool { return strings.EqualFold(s, word) })
	}
	return otherType.MatchString(s)
}

func isLetter(c byte) bool { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') }

var reservedWords = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}

var otherType = regexp.MustCompile(`^(?i:` + strings.Join([]string{
	`~|=|<<`,
	`[-+]?\.(inf|nan)`,
	`[-+]?0[box][0-9a-f_,]+`,
	`[-+]?([0-9_][0-9_,]*(:[0-9_]+)*(\.[0-9._]*)?|\.[0-9._]*)(e[-+]?[0-9]+)?`, // includes base 60, as in 1:30
	`-?[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([t ].*)?`,
	`:.+`, // a symbol in Ruby
}, "|") + `)$`)

// setStyles selects the style of each string in a tree.
func setStyles(n *yaml.Node) {
	if n.Tag == "!!str" {
		n.Style = styleOf(n.Value)
	}
	for i, inner := range n.Content {
		setStyles(inner)
		if n.Kind == yaml.MappingNode && i%2 == 0 && inner.Style == yaml.LiteralStyle { // a key cannot be a block
			inner.Style = yaml.DoubleQuotedStyle
		}
	}
}

// styleOf returns a style in which every reader reads text back unchanged. The zero style leaves the choice to the encoder, which
// quotes text that contains YAML syntax. Control characters need double quotes, because their escapes are valid only there.
func styleOf(s string) yaml.Style {
	switch {
	case strings.Contains(s, "\n") && readsAsBlock(s):
		return yaml.LiteralStyle
	case text.Printable(s) != s, isOtherType(s):
		return yaml.DoubleQuotedStyle
	}
	return 0
}

// readsAsBlock reports whether text can be written as a literal block. Text with leading or trailing whitespace, or with characters
// that YAML does not allow, must be quoted.
func readsAsBlock(s string) bool {
	for line := range strings.SplitSeq(strings.TrimSuffix(s, "\n"), "\n") {
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "\t") || strings.HasSuffix(line, " ") {
			return false
		}
	}
	return s[0] != ' ' && text.PrintableLines(s) == s
}

// printYAML prints a document. If the part argument is true, it continues the current document instead of starting a new one.
func printYAML(w io.Writer, value any, part bool) error {
	tree, err := treeOf(value)
	if err != nil {
		return err
	}
	setStyles(tree)
	out, err := yaml.Dump(tree, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return err
	}
	if !part {
		out = append([]byte("---\n"), out...)
	}
	_, err = w.Write(out)
	return err
}
