package connect

import "strings"

// These types implement pflag.Value with a custom placeholder for the value in the help.

type textValue struct {
	to   *string
	name string
}

// String implements pflag.Value.
func (t *textValue) String() string {
	if t.to == nil {
		return ""
	}
	return *t.to
}

// Set implements pflag.Value.
func (t *textValue) Set(s string) error {
	*t.to = s
	return nil
}

// Type implements pflag.Value.
func (t *textValue) Type() string { return t.name }

// texts is a repeatable flag.
type texts struct {
	list []string
	name string
}

// String implements pflag.Value.
func (t *texts) String() string { return strings.Join(t.list, " ") }

// Set implements pflag.Value.
func (t *texts) Set(s string) error {
	t.list = append(t.list, s)
	return nil
}

// Type implements pflag.Value.
func (t *texts) Type() string { return t.name }

// GetSlice implements cobra.SliceValue.
func (t *texts) GetSlice() []string { return t.list }
