package roll

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/probes"
)

func TestClientAddress(t *testing.T) {
	for _, c := range []struct{ host, listens, want string }{
		{"zk1", "0.0.0.0:2181", "zk1:2181"}, {"zk1", ":2181", "zk1:2181"}, {"fd00::1", "[::]:2181", "[fd00::1]:2181"},
		{"zk1", "10.0.0.1:2181", "10.0.0.1:2181"}, {"zk1", "public:2181", "public:2181"}, {"zk1", "", ""},
	} {
		if got := clientAddress(probes.Planned{Host: c.host, Client: c.listens}); got != c.want {
			t.Errorf("%s listens on %s: got %q, want %q", c.host, c.listens, got, c.want)
		}
	}
}

func TestPrintPlan(t *testing.T) {
	plan := newFake(2).now
	plan.Members[0].Role, plan.Members[0].Client, plan.Members[0].Release = "participant", "zk2:2181", "1\n3"
	plan.Members[0].SafeToStop = true
	var out strings.Builder
	printPlan(&out, New(), &plan)
	const want = `order  server  host  client address  state        safe to stop  version
1      2       zk2   zk2:2181        participant  yes           1\n3
2      1       zk1   -               leader       no            -

server 1: needed
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
