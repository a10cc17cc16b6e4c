package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// outage cuts the power of one server at a change of its disk, while the members change.
type outage struct {
	*servertest.Ensemble
	t      *testing.T
	ctx    context.Context
	cuts   map[*servertest.Member]*disktest.FaultFS
	joined bool // the fourth server is a member

	stopped func() // ends the wait for the failure of a disk
}

// strike lets the power of a server go at one of the changes that its disk sees next, has the members changed, and
// starts the server again from what is on its disk then.
func (o *outage) strike(victim *servertest.Member, point int, seed uint64) {
	o.t.Helper()
	c := servertest.Connect(o.t, connectString(o.Running(victim)...))
	before := o.membersBy(c)
	request := client.Reconfig{Leaving: "4", Version: -1}
	if !o.joined {
		request = client.Reconfig{Joining: o.Members[3].ServerLine(), Version: -1}
	}
	ended := o.endsWithItsDisk(victim)
	o.cuts[victim].CutPower(point)
	reconfigure(o.t, c, request)
	o.joined = !o.joined
	// The two others can answer before the server's own disk has seen anything. Writes behind the change bring it to its point.
	servertest.Eventually(o.t, "the power goes", func() bool {
		_, err := c.Create(o.ctx, "/n-", nil, client.PersistentSequential)
		return err == nil && o.cuts[victim].Failed() > 0
	})
	o.stopped()
	<-ended
	victim.Stop()
	var rng *rand.Rand
	if seed > 0 {
		rng = rand.New(rand.NewPCG(seed, uint64(point)))
	}
	victim.FS = victim.FS.(*disk.MemFS).CrashClone(rng)
	victim.Start()
	o.AwaitServing()
	now := o.membersBy(c)
	if now == before {
		o.t.Fatalf("the members are still %s", now)
	}
	awaitMembers(o.t, victim, now)
}

// membersBy reads the members. A read may be lost with its connection while another server takes the lead.
func (o *outage) membersBy(c *client.Client) (members string) {
	o.t.Helper()
	servertest.Eventually(o.t, "a read of the members", func() bool {
		text, _, err := c.Config(o.ctx, false)
		members = string(text)
		return err == nil
	})
	return members
}

// endsWithItsDisk stops a server when its disk fails, as its process would end. The channel is closed when that is over.
func (o *outage) endsWithItsDisk(m *servertest.Member) <-chan struct{} {
	s, ended := m.Server(), make(chan struct{})
	stopped := make(chan struct{})
	o.stopped = func() { close(stopped) }
	go func() {
		defer close(ended)
		select {
		case <-s.Failed():
			s.Stop()
		case <-stopped:
		}
	}()
	return ended
}

// Wherever the power of a follower or of the leader goes while the members change, the change that a client was told of is
// made, and the server comes back with it.
func TestPowerCutsWhileMembersChange(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 10*servertest.Timeout) // some thirty servers are started anew
	defer cancel()
	o := &outage{t: t, ctx: ctx, cuts: map[*servertest.Member]*disktest.FaultFS{}}
	o.Ensemble = servertest.Start(t, servertest.Options{
		Voters: 3, Spares: 1, Keys: servertest.Keys(changeable...),
		Change: func(m *servertest.Member, s *server.Options) {
			o.cuts[m] = disktest.NewFaultFS(m.FS)
			s.FS = o.cuts[m]
		},
	})
	o.Members[3].Observer = true
	const points = 15 // so many changes of its disk a change of members takes: the members twice, and its record
	for _, role := range []string{"follower", "leader"} {
		for point := range points {
			if !*longFlag && point%4 != 0 {
				continue
			}
			victim := o.Leader()
			if role == "follower" {
				victim = o.Members[victim.ID%3]
			}
			o.strike(victim, point, uint64(point%3))
		}
	}
}

// The configuration files follow the members, so that a server finds at its next start whom to talk to even if its data
// folder is lost.
func TestConfigurationFilesFollowTheMembers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Spares: 1, OnDisk: true, Keys: servertest.Keys(changeable...)})
	c := e.Members[0].Connect()
	members, stat := reconfigure(t, c, client.Reconfig{Joining: e.Members[3].ServerLine()})
	for _, m := range e.Founders() {
		dynamic := config.DynamicName(m.ConfigFile(), stat.Mzxid)
		servertest.Eventually(t, "the file of the members is there and the main file turned to it", func() bool {
			text, err := os.ReadFile(dynamic)
			main, _ := os.ReadFile(m.ConfigFile())
			_, note := os.Stat(m.ConfigFile() + ".dynamic.next")
			return err == nil && string(text)+fmt.Sprintf("version=%x", uint64(stat.Mzxid)) == members &&
				strings.Contains(string(main), "dynamicConfigFile="+dynamic) && errors.Is(note, os.ErrNotExist)
		})
	}
	m := e.Members[1]
	m.Stop()
	if err := os.RemoveAll(filepath.Join(m.DataDir(), "troupe")); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(m.DataDir(), "initialize"), "") // server 4 never runs, so there is no quorum to admit the new directory
	if got := configOf(t, m).Ensemble.Membership.String(); got != members {
		t.Errorf("the next start finds %s", got)
	}
	m.Restart()
	awaitMembers(t, m, members)
}
