package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestMemberListNamesItsNextStep(t *testing.T) {
	const fourth = "server.4=d:1:2\n"
	one := strings.SplitAfter(three, "\n")[0]
	type ids = []messages.ServerID
	for name, c := range map[string]struct {
		list     string
		on, gone ids
		key      bool
		want     string
	}{
		"a new voter is missing": {list: three + fourth, on: ids{1, 2}, want: "it waits for servers 3, 4 to run with the same list"},
		"only a minority has it": {list: one, on: ids{1}, want: "write it on servers 2, 3 too"},
		"no member remains":      {list: fourth, on: ids{1, 2, 3}, want: "they could found a second ensemble"},
		"an address with reconfigEnabled": {
			list: strings.Replace(three, "server.3=", "server.3=x", 1), on: ids{1, 2}, key: true, want: "troupe cli reconfig -add '3=x",
		},
		"the queried server leaves last": {list: one, on: ids{1}, key: true, want: "troupe leave 3 && troupe leave 2"},
		"the queried server does not serve": {
			list: one, on: ids{1}, gone: ids{2}, key: true, want: "request the status from server 1, which prints the commands",
		},
		"reconfigEnabled": {
			list: one + fourth, on: ids{1}, gone: ids{3}, key: true,
			want: "troupe leave 3 && troupe cli reconfig -add '4=d:1:2:participant' && troupe leave 2",
		},
	} {
		w := newWorld(t, three)
		for _, id := range c.on {
			f := w.facts(id)
			f.MemberList = c.list
			f.ReconfigDisabled = !c.key
		}
		w.gone(c.gone...)
		var texts []string
		for _, f := range w.assess(t).Findings {
			if f.Code == memberList {
				texts = append(texts, f.Text)
			}
		}
		if len(texts) != 1 || !strings.Contains(texts[0], c.want) {
			t.Errorf("%s: %q", name, texts)
		}
	}
}
