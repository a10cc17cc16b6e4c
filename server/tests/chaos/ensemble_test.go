package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// ensemble adds the history of client connections to an ensemble of processes.
type ensemble struct {
	*servertest.Ensemble
	t          *testing.T
	recorder   *modeltest.Recorder // nil unless the client connections are recorded
	keyChanges *rand.Rand          // nil unless followerCommit changes when a member restarts after a fault
}

// newEnsemble configures an ensemble of the target and starts no member. With o.Faults, members give up a silent peer after five ticks.
// Without it they wait longer than load can delay them. With the production profile, that applies only if the flag -tick is set.
func newEnsemble(t *testing.T, o servertest.Options) *ensemble {
	t.Helper()
	keys := map[string]string{}
	if o.Profile == servertest.Plain {
		keys = servertest.Keys("minSessionTimeout=", "preAllocSize="+sized("1024", ""), "admin.enableServer=false")
	} else if !strict() {
		t.Fatal("-profile production needs -target troupe")
	}
	if !hasShippedTiming(o.Profile) {
		maps.Copy(keys, timingKeys(o.Faults))
	}
	maps.Copy(keys, o.Keys)
	if o.Program == nil {
		o.Program = target(t, fmt.Sprint("-Dznode.container.checkIntervalMs=", modeltest.SweepInterval.Milliseconds()))
	}
	o.Keys, o.Faults = keys, o.Faults && !*loopbackFlag
	e := &ensemble{Ensemble: servertest.New(t, o), t: t}
	e.reportOmitted("network faults", o.Faults, e.SeparateHosts())
	e.reportOmitted("power failures", o.PowerFailures, e.PowerFailures())
	return e
}

// drawFollowerCommit keeps the default of followerCommit for two thirds of the seeds. Of the others, half turn it off before the members
// start, and half let each member draw its own value at each start.
func (e *ensemble) drawFollowerCommit(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	if rng.IntN(3) > 0 || !strict() {
		return
	}
	if rng.IntN(2) == 0 {
		e.keyChanges = rng
		e.t.Log("followerCommit changes at each start")
		e.changeFollowerCommit()
		return
	}
	e.t.Log("followerCommit=false")
	for _, m := range e.Members {
		m.Set("followerCommit=false")
	}
}

// changeFollowerCommit draws the key for the members that are not running, if the seed has chosen that.
func (e *ensemble) changeFollowerCommit() {
	for _, m := range e.Members {
		if e.keyChanges != nil && !m.Running() {
			m.Set(fmt.Sprint("followerCommit=", e.keyChanges.IntN(3) > 0))
		}
	}
}

// reportOmitted logs why the machine cannot inject a kind of fault that the test wants.
func (e *ensemble) reportOmitted(faults string, wanted bool, reason error) {
	if !wanted || reason == nil {
		return
	}
	if os.Getenv("CHAOS_PARTITIONS") == "required" {
		e.t.Fatalf("CHAOS_PARTITIONS=required, but %s are unavailable: %v", faults, reason)
	}
	e.t.Logf("%s are omitted: %v", faults, reason)
}

// timingKeys returns the keys for the tick that the flag -tick selects.
func timingKeys(faults bool) map[string]string {
	long := fmt.Sprint(int64(20 * time.Second / *tickFlag))
	keys := servertest.Keys(fmt.Sprint("tickTime=", tickFlag.Milliseconds()), "initLimit="+long, "syncLimit="+long, "maxSessionTimeout=120000")
	if faults {
		keys["initLimit"], keys["syncLimit"] = "25", "5"
	}
	return keys
}

// describe returns the settings for the title of a measurement.
func (e *ensemble) describe() string {
	timing := fmt.Sprint("tick ", *tickFlag)
	if hasShippedTiming(e.Profile()) {
		timing = "shipped timing"
	}
	return fmt.Sprintf("%s, %v profile, %d servers, %s", *targetFlag, e.Profile(), len(e.Founders()), timing)
}

func (e *ensemble) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// settledLeader waits until all running members serve, and returns the leader.
func (e *ensemble) settledLeader() *servertest.Member {
	e.t.Helper()
	e.AwaitServing()
	return e.Leader()
}

func addresses(members []*servertest.Member) (list []string) {
	for _, m := range members {
		list = append(list, m.Address())
	}
	return list
}

// connect opens a session, by default with the running members. It may be called on any goroutine.
func (e *ensemble) connect(ctx context.Context, o client.Options) (*client.Client, error) {
	if o.Servers == nil {
		o.Servers = addresses(e.Running())
	}
	if o.Timeout == 0 {
		o.Timeout = keptTimeout
	}
	o.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return e.dial(ctx, "test", addr) }
	o.SASL = e.SASL()
	if e.recorder != nil { // the load's ACLs must not hide nodes
		o.Auth = []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte(modeltest.SuperLogin)}}
	}
	o.Wait, o.KeepSession = true, true // the tests check when the servers expire sessions
	return client.Connect(ctx, o)
}

// create creates nodes in a session of their own. It retries after a connection loss, and after no other error.
func (e *ensemble) create(ctx context.Context, data string, paths ...string) error {
	ctx, cancel := context.WithTimeout(ctx, servertest.Timeout)
	defer cancel()
	conn, err := e.connect(ctx, client.Options{})
	if err != nil {
		return err
	}
	for _, path := range paths {
		_, err := conn.Create(ctx, path, []byte(data), client.Persistent)
		for errors.Is(err, client.ErrConnectionLoss) && ctx.Err() == nil {
			if _, err = conn.Create(ctx, path, []byte(data), client.Persistent); errors.Is(err, messages.ErrNodeExists) {
				err = nil // an earlier attempt has succeeded
			}
		}
		if err != nil {
			conn.Abandon()
			return fmt.Errorf("create %s: %w", path, err)
		}
	}
	if err := conn.CloseSession(ctx); !errors.Is(err, client.ErrConnectionLoss) {
		return err
	}
	return nil
}

// wipe kills a member and empties its data directory, except for a myid that is part of the configuration.
func (e *ensemble) wipe(m *servertest.Member) {
	e.t.Helper()
	m.Kill()
	var err error
	m.OnHost(func() {
		var entries []os.DirEntry
		entries, err = os.ReadDir(m.DataDir())
		for _, entry := range entries {
			if entry.Name() != "myid" || e.Profile() == servertest.Production {
				err = errors.Join(err, os.RemoveAll(filepath.Join(m.DataDir(), entry.Name())))
			}
		}
		err = errors.Join(err, disk.OSFS{}.SyncDir(m.DataDir())) // a power failure would otherwise bring the data back
	})
	e.must(err)
}
