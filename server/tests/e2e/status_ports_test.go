package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestUnopenedPortsAreNotes(t *testing.T) {
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 3})
	port := servertest.FreePorts(t, 1)[0]
	t.Cleanup(occupyPort(t, port))
	e.Members[1].Set("admin.serverAddress=192.0.2.7")
	e.Members[2].Set("metricsProvider.className=prometheus", "metricsProvider.httpHost=127.0.0.1",
		fmt.Sprint("metricsProvider.httpPort=", port))
	e.StartAll()
	var notes string
	for _, f := range awaitVerdict(t, e.Members[0], status.OK, "port_not_open").Findings {
		if f.Code == "port_not_open" && f.Severity == status.Note {
			notes += f.Text + "\n"
		}
	}
	for _, want := range []string{"admin port", "admin.serverAddress: 192.0.2.7", "all interfaces", "metrics port", "in use"} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}
