package console

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

// The formats whose syntax is checked. Any other value counts as text.
const (
	formatText = "text"
	formatJSON = "json"
	formatYAML = "yaml"
	formatXML  = "xml"
)

// Fault is the first syntax error in a text.
type Fault struct {
	Format string `json:"format"`
	Line   int    `json:"line"` // starts at 1; 0 if unknown
	Text   string `json:"text"`
}

// maxTokens limits the size of a YAML or XML text that is parsed. Both parsers allocate hundreds of bytes for each element, and an element
// can be as short as two bytes. YAML aliases need no limit, because they are not expanded.
const maxTokens = 100_000

// tooComplex reports whether a text has more than maxTokens characters that can start a YAML node, an XML element or an attribute.
func tooComplex(text string) bool {
	tokens := 0
	for i := range len(text) {
		switch text[i] {
		case '\n', '\r', ',', '[', '{', '-', ':', '?', '<', '=':
			tokens++
		}
	}
	return tokens > maxTokens
}

// formatOf detects a text's format. A text is JSON, YAML or XML only if it is completely valid and is more than a single scalar.
func formatOf(text string) string {
	trimmed := strings.TrimSpace(text)
	switch {
	case trimmed == "":
	case trimmed[0] == '{' || trimmed[0] == '[':
		if faultOf(formatJSON, text) == nil {
			return formatJSON
		}
	case tooComplex(text):
	case trimmed[0] == '<':
		if faultOf(formatXML, text) == nil {
			return formatXML
		}
	case looksLikeYAML(trimmed):
		return formatYAML
	}
	return formatText
}

// yamlKey matches keys that are typical of configuration. It excludes prose that happens to be valid YAML ("Please note: …").
var yamlKey = regexp.MustCompile(`^[\w./@$-]+$`)

// looksLikeYAML reports whether text is a YAML mapping or sequence of several lines.
func looksLikeYAML(text string) bool {
	if !strings.Contains(text, "\n") || !strings.ContainsAny(text, ":-") {
		return false
	}
	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) != nil || len(document.Content) == 0 {
		return false
	}
	root := document.Content[0]
	if root.Kind == yaml.MappingNode {
		for i := 0; i < len(root.Content); i += 2 {
			if !yamlKey.MatchString(root.Content[i].Value) {
				return false
			}
		}
	}
	return root.Kind == yaml.MappingNode || root.Kind == yaml.SequenceNode
}

// faultOf returns the first syntax error, or nil if text is valid in the given format or too complex to check.
func faultOf(format, text string) *Fault {
	if format != formatJSON && tooComplex(text) {
		return nil
	}
	line, err := 0, error(nil)
	switch format {
	case formatJSON:
		line, err = checkJSON(text)
	case formatYAML:
		line, err = checkYAML(text)
	case formatXML:
		line, err = checkXML(text)
	}
	if err == nil {
		return nil
	}
	return &Fault{Format: format, Line: line, Text: err.Error()}
}

func checkJSON(text string) (line int, err error) {
	var value json.RawMessage
	err = json.Unmarshal([]byte(text), &value)
	var syntax *json.SyntaxError
	if errors.As(err, &syntax) {
		at := min(max(int(syntax.Offset)-1, 0), len(text))
		line = 1 + strings.Count(text[:at], "\n")
	}
	return line, err
}

func checkYAML(text string) (line int, err error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for err == nil { // there may be several documents
		var document yaml.Node
		err = decoder.Decode(&document)
	}
	if errors.Is(err, io.EOF) {
		return 0, nil
	}
	syntax, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return 0, err
	}
	return cmp.Or(syntax.ContextMark.Line, syntax.Mark.Line), errors.New(syntax.Message) // the context is the start of an unclosed value
}

func checkXML(text string) (line int, err error) {
	decoder := xml.NewDecoder(strings.NewReader(text))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // the text is already decoded
	elements := 0
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			line, _ = decoder.InputPos()
			var syntax *xml.SyntaxError
			if errors.As(err, &syntax) {
				line, err = syntax.Line, errors.New(syntax.Msg)
			}
			return line, err
		}
		if _, ok := token.(xml.StartElement); ok {
			elements++
		}
	}
	if elements == 0 {
		return 1, errors.New("the document has no element")
	}
	return 0, nil
}
