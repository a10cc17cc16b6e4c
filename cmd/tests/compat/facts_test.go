//go:build full && linux

package compat

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// facts is a set of statements about a result that do not depend on the run. The first word of each is its kind.
type facts map[string]bool

func (f facts) add(format string, args ...any) { f[fmt.Sprintf(format, args...)] = true }

var (
	date        = regexp.MustCompile(`\b[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d [\d:]+ \w+ \d{4}`)
	hexadecimal = regexp.MustCompile(`0x[0-9a-f]+`)
	number      = regexp.MustCompile(`\b[0-9a-f]{9,}\b|-?\d+(\.\d+)*`)
	lastRequest = regexp.MustCompile(`(,lop=)\w+|,lcxid=\w+`) // in the word cons, where a ping changes both
	quantity    = regexp.MustCompile(`\d (ns|µs|ms|s|min|h|B|[kKMGT]i?B)\b( \d+ (s|min)\b)?`)
	columnGap   = regexp.MustCompile(`\s{2,}|\t`)
	keyOfLine   = regexp.MustCompile(`^(?:export )?[A-Za-z][\w.-]*(?:=| = |\t)`)
	numberStart = regexp.MustCompile(`\b\d`)
	label       = regexp.MustCompile(`^ *[a-z][a-z ,:]*  `)
	sample      = regexp.MustCompile(`^(\w+)(\{.*\})? \S+$`)
	labelValue  = regexp.MustCompile(`="(?:[^"\\]|\\.)*"`)
	helpFlag    = regexp.MustCompile(`(?m)^ {2,6}(?:(-\w), )?(--[\w-]+)`)
	helpCommand = regexp.MustCompile(`(?m)^  ([a-z][\w-]*) +[A-Z]`)
)

// withoutNumbers replaces the dates, numbers and addresses in a text.
func withoutNumbers(text string) string {
	text = lastRequest.ReplaceAllString(text, "$1")
	return number.ReplaceAllString(hexadecimal.ReplaceAllString(date.ReplaceAllString(text, "DATE"), "HEX"), "N")
}

// addOutput adds the facts of JSON, JSON lines, metrics or text.
func (f facts) addOutput(text string, wholeLines bool) {
	var value any
	switch {
	case text == "":
	case !utf8.ValidString(text):
		f.add("binary %q", text[:min(len(text), 3)])
	case strings.HasPrefix(text, "# HELP "):
		f.addMetrics(text)
	case !wholeLines && json.Unmarshal([]byte(text), &value) == nil:
		f.addJSON("$", value)
	default:
		f.addText(text, wholeLines)
	}
}

func (f facts) addJSON(path string, value any) {
	kind := "null"
	switch v := value.(type) {
	case map[string]any:
		kind = "object"
		for name, field := range v {
			if strings.IndexAny(name, "-/0123456789") == 0 { // the object maps ids or paths to values
				name = "KEY"
			}
			f.addJSON(path+"."+name, field)
		}
	case []any:
		kind = "array"
		for _, element := range v {
			f.addJSON(path+"[]", element)
		}
	case string:
		kind = "string"
	case float64:
		kind = "number"
	case nil:
		if strings.HasSuffix(path, "_ms") { // a latency is null after a few seconds without such a request
			kind = "number"
		}
	case bool:
		kind = "bool"
	}
	f.add("json %s %s", path, kind)
}

func (f facts) addMetrics(text string) {
	for line := range strings.SplitSeq(text, "\n") {
		if declaration, ok := strings.CutPrefix(line, "# TYPE "); ok {
			f.add("metric %s", declaration)
		} else if match := sample.FindStringSubmatch(line); match != nil {
			f.add("metric %s%s", match[1], labelValue.ReplaceAllString(match[2], ""))
		}
	}
}

// addText treats a line with several columns and without a number as the header of a table, which ends before a line with one column.
func (f facts) addText(text string, wholeLines bool) {
	header := ""
	for line := range strings.SplitSeq(text, "\n") {
		var object map[string]any
		columns := columnGap.Split(strings.TrimSpace(line), -1)
		if len(columns) < 2 {
			header = ""
		}
		switch {
		case line == "":
		case json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &object) == nil:
			f.addJSON("$", object)
		case wholeLines:
			f.add("line %s", columnGap.ReplaceAllString(withoutNumbers(line), "  "))
		case keyOfLine.MatchString(line):
			f.add("key %q", keyOfLine.FindString(line))
		case header != "":
			f.add("row under %s: %v", header, fieldCounts(columns))
		case (len(columns) > 2 || (len(columns) == 2 && line == strings.ToUpper(line))) && !numberStart.MatchString(line):
			header = columns[0]
			f.add("columns %s", strings.Join(columns, " | "))
		case len(columns) == 2 && label.MatchString(line):
			f.add("label %s", columns[0])
		default:
			f.add("text")
		}
	}
}

// fieldCounts returns the number of fields in each cell, from which follows where awk finds each column. A quantity such as "1 min 3 s"
// counts as one field, because its form depends on its value.
func fieldCounts(cells []string) (counts []int) {
	for _, cell := range cells {
		counts = append(counts, len(strings.Fields(quantity.ReplaceAllString(cell, "N"))))
	}
	return counts
}

func (f facts) addHelp(text string) {
	for _, match := range helpFlag.FindAllStringSubmatch(text, -1) {
		f.add("flag %s", match[2])
		if match[1] != "" {
			f.add("flag %s for %s", match[1], match[2])
		}
	}
	for _, match := range helpCommand.FindAllStringSubmatch(text, -1) {
		f.add("command %s", match[1])
	}
}
