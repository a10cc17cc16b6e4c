package e2e_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/freeport"
)

// A member has two addresses, and the first one is unreachable. It listens on both and is reached on the second. It is the leader, so
// the other members must connect to both its quorum port and its election port.
func TestMemberWithSeveralAddresses(t *testing.T) {
	t.Parallel()
	for check, keys := range map[string][]string{
		"all at once": {"multiAddress.enabled=true", "multiAddress.reachabilityCheckTimeoutMs=300"},
		"in turns":    {"multiAddress.enabled=true", "multiAddress.reachabilityCheckEnabled=false"},
	} {
		t.Run(check, func(t *testing.T) {
			e := newTelling(t, 3, keys...)
			ports := freeport.ForTest(t, 4)
			for i := range e.configs {
				first := fmt.Sprintf("%d:%d", ports[0], ports[1])
				if i != 2 {
					first = fmt.Sprintf("%d:%d", ports[2], ports[3]) // nothing listens on these ports
				}
				e.reload(i, func(line string) string {
					return strings.Replace(line, "server.3=", "server.3=127.0.0.1:"+first+":participant|", 1)
				})
				e.start(i)
			}
			e.awaitServing()
			ctx := serveContext(t)
			eventually(t, "server 3 leads", func() bool {
				leader := e.leader()
				return leader == 2 || leader >= 0 && e.servers[leader].MoveLeader(ctx, 3) == nil
			})
			e.awaitServing()
			if _, err := e.connect(ctx, 0).Create(ctx, "/a", nil, client.Persistent); err != nil {
				t.Error(err)
			}
		})
	}
}

// Another process holds the election port and releases it later. The member retries as often as electionPortBindRetry allows.
func TestElectionPortIsTriedAgain(t *testing.T) {
	t.Parallel()
	for retry, waits := range map[string]bool{"0": true, "2": false} {
		t.Run(retry, func(t *testing.T) {
			e := newTelling(t, 3, "electionPortBindRetry="+retry)
			free := occupyPort(t, e.member().ElectionPort)
			defer free()
			for i := range 3 {
				e.start(i)
			}
			e.logs(0, "retrying every second (electionPortBindRetry)")
			if waits {
				free()
				e.logs(0, strconv.Itoa(e.member().ElectionPort)+"\",\"message\":\"listening for other servers")
				return
			}
			if err := receive(t, "the server gives up", e.servers[0].Failed()); !strings.Contains(err.Error(), "electionPortBindRetry") {
				t.Error(err)
			}
		})
	}
}
