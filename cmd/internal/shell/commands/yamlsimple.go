package commands

import "go.yaml.in/yaml/v4"

// The YAML encoder takes many times as long for a row of a list as reading the node does. Most rows have only names, paths and numbers,
// for which appendSimple writes the same text.

// maxSimpleString is the length above which the encoder writes a key in another form.
const maxSimpleString = 128

// isSimple reports whether a tree has no empty collection, and no string for which the encoder must choose quotes or escapes.
func isSimple(n *yaml.Node) bool {
	if n.Tag == "!!str" {
		return isSimpleString(n.Value, n.Style == yaml.DoubleQuotedStyle)
	}
	for _, inner := range n.Content {
		if !isSimple(inner) {
			return false
		}
	}
	return n.Kind == yaml.ScalarNode || len(n.Content) > 0
}

func isSimpleString(s string, quoted bool) bool {
	if s == "" || len(s) > maxSimpleString {
		return false
	}
	for _, c := range []byte(s) {
		if !isLetter(c) && (c < '0' || c > '9') && c != '/' && c != '.' && c != '-' && c != '_' {
			return false
		}
	}
	return quoted || isLetter(s[0]) || s[0] == '/'
}

// appendSimple appends the lines of a simple tree. All lines but the first start with indent.
func appendSimple(out []byte, n *yaml.Node, indent string) []byte {
	if n.Kind == yaml.ScalarNode {
		return append(appendScalar(out, n), '\n')
	}
	deeper := indent + "  "
	for i, inner := range n.Content {
		isValue := n.Kind == yaml.MappingNode && i%2 == 1
		if i > 0 && !isValue {
			out = append(out, indent...)
		}
		switch {
		case n.Kind == yaml.SequenceNode:
			out = appendSimple(append(out, "- "...), inner, deeper)
		case !isValue:
			out = appendScalar(out, inner)
		case inner.Kind == yaml.ScalarNode:
			out = appendSimple(append(out, ": "...), inner, deeper)
		default:
			out = appendSimple(append(out, ":\n"+deeper...), inner, deeper)
		}
	}
	return out
}

func appendScalar(out []byte, n *yaml.Node) []byte {
	if n.Style == yaml.DoubleQuotedStyle {
		return append(out, `"`+n.Value+`"`...)
	}
	return append(out, n.Value...)
}
