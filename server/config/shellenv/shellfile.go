package shellenv

import (
	"slices"
)

// Result holds the variables that a file sets.
type Result struct {
	Variables map[string]string
	Odd       []int // 1-based numbers of the unsupported lines
}

// Read parses a file. lookup returns the value of a variable that is already set, or "" if it is not set.
func Read(text string, lookup func(name string) string) Result {
	shell := New(Options{PlainOnly: true, Lookup: func(name string) (string, bool) {
		value := lookup(name)
		return value, value != ""
	}})
	shell.Source("", []byte(text))
	result := Result{Variables: map[string]string{}}
	for name, v := range shell.Variables() {
		result.Variables[name] = shell.Without(v.Value, Unset)
	}
	for _, gap := range shell.Skipped() {
		result.Odd = append(result.Odd, max(1, gap.Line))
	}
	slices.Sort(result.Odd)
	result.Odd = slices.Compact(result.Odd)
	return result
}
