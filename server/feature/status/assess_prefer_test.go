package status

import (
	"strings"
	"testing"
)

func TestUnmatchedPreferences(t *testing.T) {
	w := newWorld(t, three+"server.4=zk4:2888:3888:observer;2181\ngroup.1=1:2:3\nweight.3=0\n")
	w.facts(1).LeaderPrefer = []string{"1", "zk2", "3", "zk4", "9"}
	w.facts(2).LeaderPrefer = []string{"9", "zk9"}
	note := func() (texts string) {
		for _, f := range w.assess(t).Findings {
			if f.Code == preferUnmatched && f.Severity == Note {
				texts += f.Text
			}
		}
		return texts
	}
	if text := note(); !strings.HasPrefix(text, `leader.prefer lists "3", "9", "zk4", "zk9", but`) {
		t.Errorf("the note is %q", text)
	}

	// A member with a wildcard address knows itself only by the name of its machine.
	w.facts(1).LeaderPrefer = []string{"zk2"}
	w.facts(2).LeaderPrefer = nil
	w.facts(2).Membership = strings.Replace(w.members, "=zk2:", "=0.0.0.0:", 1)
	for machine, noted := range map[string]bool{"zk2": false, "f00d": true} {
		w.facts(2).Host = machine
		if text := note(); (text != "") != noted {
			t.Errorf("on the machine %s, the note is %q", machine, text)
		}
	}
}
