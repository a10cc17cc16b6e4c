package prefer

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		line        string
		match, miss []string
	}{
		{"Zk-1.zk.svc.:1:2", []string{"7", "07", "zk-1", "ZK-1.", "zk-1.zk", "zk-1.zk.svc"}, []string{"1", "zk", "zk-1.z", "zk-10", "box"}},
		{"10.0.0.1:1:2|zk1:1:2", []string{"10.0.0.1", "::ffff:10.0.0.1", "zk1"}, []string{"10", "10.0", "10.0.0.11", "zk1.example"}},
		{"[fd00::1]:1:2", []string{"fd00::1", "[FD00:0::1]"}, []string{"fd00::2", "fd00"}},
		{"0.0.0.0:1:2", []string{"7", "box", "Box.example"}, []string{"0.0.0.0", "zk1"}},
	} {
		m, err := messages.ParseMember(7, c.line)
		if err != nil {
			t.Fatal(err)
		}
		for i, entry := range append(c.match, c.miss...) {
			if want := i < len(c.match); Matches(entry, m, "box.example") != want {
				t.Errorf("%s matches %s: got %t", entry, c.line, !want)
			}
		}
	}
}
