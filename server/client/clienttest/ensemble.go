package clienttest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// serversVariable is the environment variable that makes Start use external servers.
	serversVariable = "TROUPE_TEST_SERVERS"
	// waitTimeout limits every wait. It is long because it must not expire on a heavily loaded machine.
	waitTimeout  = time.Minute
	pollInterval = 5 * time.Millisecond
)

// defaultConfig has short ticks, so that short sessions expire on time. Members still tolerate two seconds of silence, so that a
// loaded machine causes no elections.
var defaultConfig = map[string]string{
	"tickTime": "50", "syncLimit": "40", "initLimit": "200", "minSessionTimeout": "100", "maxSessionTimeout": "600000",
	"admin.enableServer": "false",
}

// Ensemble is a set of servers for one test. Members are numbered from 0, in the order of [Ensemble.Servers].
type Ensemble struct {
	t        testing.TB
	servers  []string
	chroot   string           // "" unless the servers are external
	embedded *server.Embedded // nil if the servers are external
	peers    *peerNetwork     // nil if the servers are external
	dialed   *dialedClients
}

// dialedClients lists the results of Ensemble.Dial, which parallel subtests may call.
type dialedClients struct {
	mu   sync.Mutex
	list []*Client
}

// An Option changes the ensemble that [Start] starts.
type Option struct {
	key, value string
	stages     *[]custom.Spec // a pointer keeps Option comparable
}

// WithConfig sets a key of zoo.cfg on every member, for example "maxSessionTimeout" to "1000".
func WithConfig(key, value string) Option { return Option{key: key, value: value} }

// WithStages runs custom stages on every member. Use it for a stage that needs the Go client, such as a service. Pass the settings of a
// stage with WithConfig, as "stage.<id>.<name>".
func WithStages(stages ...custom.Spec) Option { return Option{key: "stages", stages: &stages} }

// Start starts an ensemble with the given number of members, and returns when all of them serve clients. The members run in the test's
// process and keep their data in memory. They grant session timeouts from 100 milliseconds to 10 minutes.
//
// If the environment variable TROUPE_TEST_SERVERS holds a connection string, Start calls [External] with it instead, or skips the test
// if there are options.
func Start(t testing.TB, members int, options ...Option) *Ensemble {
	t.Helper()
	if members < 1 {
		t.Fatalf("clienttest: cannot start an ensemble of %d members: specify at least 1", members)
	}
	if servers := os.Getenv(serversVariable); servers != "" {
		if len(options) > 0 {
			t.Skipf("clienttest: this test sets %s, which is not possible on the servers in %s", options[0].key, serversVariable)
		}
		return External(t, servers)
	}
	config := maps.Clone(defaultConfig)
	var stages []custom.Spec
	for _, o := range options {
		if o.stages != nil {
			stages = append(stages, *o.stages...)
		} else {
			config[o.key] = o.value
		}
	}
	peers := newPeerNetwork(members)
	t.Cleanup(peers.close)
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	embedded, err := server.Embed(ctx, server.EmbedOptions{Servers: members, Keys: config, Stages: stages, Change: peers.attach})
	if err != nil {
		t.Fatalf("clienttest: start an ensemble of %d members: %v", members, err)
	}
	t.Cleanup(func() {
		peers.close() // otherwise the leader would wait for a successor that is stopping too
		embedded.Stop()
	})
	return &Ensemble{t: t, servers: embedded.Addresses(), embedded: embedded, peers: peers, dialed: new(dialedClients)}
}

// External returns an Ensemble for Troupe or ZooKeeper servers that are already running. Each argument is a host:port address, or a
// single argument is a connection string. The servers must accept plaintext clients without authentication.
//
// External creates a new node as the chroot of the test's clients, and deletes it with its descendants when the test ends. All faults of
// a [Client] work. Leader, ExpireSessions and the faults of members skip the test.
//
// ZooKeeper grants sessions of at least two ticks, so give it tickTime=100 for fast tests, and maxClientCnxns=0 for many parallel ones.
func External(t testing.TB, servers ...string) *Ensemble {
	t.Helper()
	addresses, parent, err := client.ParseServers(strings.Join(servers, ","))
	if err != nil {
		t.Fatalf("clienttest: use external servers: %v", err)
	}
	e := &Ensemble{t: t, servers: addresses, chroot: parent + "/clienttest-" + rand.Text(), dialed: new(dialedClients)}
	err = e.withSession(func(ctx context.Context, session *client.Client) error {
		_, err := session.Create(ctx, e.chroot, nil, client.Persistent)
		return err
	})
	if err != nil {
		t.Fatalf("clienttest: create the test's chroot on external servers: %v", err)
	}
	t.Cleanup(func() {
		err := e.withSession(func(ctx context.Context, session *client.Client) error {
			if err := session.Sync(ctx, e.chroot); err != nil {
				return err
			}
			_, err := session.DeleteTree(ctx, e.chroot, client.DeleteTreeOptions{})
			return err
		})
		if err != nil {
			t.Logf("clienttest: failed to delete %s, which remains on the servers: %v", e.chroot, err)
		}
	})
	return e
}

// withSession calls f with a temporary session that has no chroot.
func (e *Ensemble) withSession(f func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	session, err := client.Connect(ctx, client.Options{Servers: e.servers})
	if err != nil {
		return err
	}
	return errors.Join(f(ctx, session), session.Close())
}

// Servers returns the host:port address of each member. The addresses do not change when members restart.
func (e *Ensemble) Servers() []string { return slices.Clone(e.servers) }

// ConnectString returns the connection string for clients that do not come from [Ensemble.Dial]. It includes the test's chroot if the
// servers are external. [Ensemble.ExpireSessions] ends the sessions of such clients.
func (e *Ensemble) ConnectString() string { return strings.Join(e.servers, ",") + e.chroot }

// poll calls attempt until it returns nil. After waitTimeout it returns the last error.
func poll(attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var last error
	for {
		err := attempt(ctx)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("timed out after %v: %w", waitTimeout, cmp.Or(last, err))
		}
		last = err
		<-ticker.C
	}
}
