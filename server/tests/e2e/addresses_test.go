package e2e_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A member has two addresses, and the first one is unreachable. It listens on both and is reached on the second. It is the leader, so
// the other members must connect to both its quorum port and its election port.
func TestMemberWithSeveralAddresses(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for check, keys := range map[string][]string{
		"all at once": {"multiAddress.enabled=true", "multiAddress.reachabilityCheckTimeoutMs=300"},
		"in turns":    {"multiAddress.enabled=true", "multiAddress.reachabilityCheckEnabled=false"},
	} {
		t.Run(check, func(t *testing.T) {
			e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys(keys...)})
			ports := servertest.FreePorts(t, 4)
			third := e.Members[2]
			for _, m := range e.Members {
				first := fmt.Sprintf("%d:%d", ports[0], ports[1])
				if m != third {
					first = fmt.Sprintf("%d:%d", ports[2], ports[3]) // nothing listens on these ports
				}
				m.Set(strings.Replace(third.ServerLine(), "server.3=", "server.3=127.0.0.1:"+first+":participant|", 1))
			}
			e.StartAll().MakeLeader(third)
			e.AwaitServing()
			ctx := servertest.Context(t)
			if _, err := e.Members[0].Connect().Create(ctx, "/a", nil, client.Persistent); err != nil {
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
			e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys("electionPortBindRetry=" + retry)})
			port := peerAddress(t, e.Members[0]).ElectionPort
			free := occupyPort(t, port)
			defer free()
			for _, m := range e.Members {
				m.Start()
			}
			e.Members[0].AwaitLog("retrying every second (electionPortBindRetry)")
			if waits {
				free()
				listening := regexp.MustCompile(strconv.Itoa(port) + `",.*"message":"listening for other servers`)
				servertest.Eventually(t, "server 1 opens the port", func() bool { return listening.MatchString(e.Members[0].Log()) })
				return
			}
			err := servertest.Receive(t, "the server gives up", e.Members[0].Server().Failed())
			if !strings.Contains(err.Error(), "electionPortBindRetry") {
				t.Error(err)
			}
		})
	}
}
