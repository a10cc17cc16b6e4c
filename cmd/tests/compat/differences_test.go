//go:build full && linux

package compat

import (
	"slices"
	"testing"
)

func TestOnlyChangesOfFormAreDifferences(t *testing.T) {
	const table, metric = "ID  CLIENT  AGE\n", "# HELP a Text.\n# TYPE a "
	for _, c := range []struct {
		before, after string
		differs       bool
	}{
		{`{"a": [{"b": 1}]}`, `{"a": [{"b": 2}, {"b": 3}]}`, false},
		{`{"a": [{"b": 1}]}`, `{"a": [{"b": "1"}]}`, true},
		{`{"0x1": true}`, `{"0x2": false}`, false},
		{"{}\n{\"a\": 1}", "{}\n{\"b\": 1}", true},
		{table + "1  ann  3 s", table + "2  bob    1 min 3 s", false},
		{table + "1  ann  3 s", table + "1  ann (no TLS)  3 s", true},
		{table + "1  ann  3 s (no TLS)", table + "1  ann (no TLS)  3 s", true},
		{table, "ID  AGE  CLIENT\n", true},
		{"zk_a\t1", "zk_a\t2", false},
		{"zk_a\t1", "zk_b\t1", true},
		{metric + "gauge\na{op=\"get\"} 1", metric + "gauge\na{op=\"set\"} 2", false},
		{metric + "gauge\na{op=\"get\"} 1", metric + "gauge\na{kind=\"get\"} 1", true},
		{metric + "gauge\na 1", metric + "counter\na 1", true},
		{"saved the backup", "the backup is saved", false},
		{"saved the backup", "", true},
	} {
		before, after := facts{}, facts{}
		before.addOutput(c.before, false)
		after.addOutput(c.after, false)
		if got := differences(observations{"probe": before}, observations{"probe": after}); (len(got) > 0) != c.differs {
			t.Errorf("%q and %q have the differences %q", c.before, c.after, got)
		}
	}
}

func TestExceptionsMatchWholeLinesAndMustBeUsed(t *testing.T) {
	list := newExceptions("+ * => json $.a[]", "* => exit 1")
	if !list.excuse("+ probe => json $.a[]") || list.excuse("- probe => json $.a[]") || list.excuse("+ probe => exit 12") {
		t.Error("the patterns match the wrong lines")
	}
	if got := list.unused(); !slices.Equal(got, []string{"* => exit 1"}) {
		t.Errorf("the unused entries are %q", got)
	}
}
