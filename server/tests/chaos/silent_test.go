package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// silences are the ways in which a leader stops talking without being gone.
var silences = []silence{
	{name: "paused", brief: true},
	{name: "isolated from servers", in: true, out: true},
	{name: "isolated from everybody", in: true, out: true, clients: true},
	{name: "mute", out: true},
	{name: "deaf to servers", brief: true, in: true},
	{name: "deaf to everybody", in: true, clients: true},
}

// silence holds the arguments of cutOff. If it drops no packets, the leader is paused.
type silence struct {
	name             string
	brief            bool // it is run by default
	in, out, clients bool
}

// silenceHeld is how long a leader is kept silent for the writers that have no acknowledgement yet.
const silenceHeld = 20 * time.Second

// TestSilentLeader measures how long it takes until writes are acknowledged again when the leader is still there but
// isn't heard or hears nothing, and until it is a full member again when that is over.
func TestSilentLeader(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, Faults: true, Profile: profileFlag})
	ctx := testContext(t, time.Duration(*silencesFlag+1)*5*servertest.Timeout)
	e.StartAll()
	ws, err := startWriters(ctx, e)
	if err != nil {
		t.Fatal(err)
	}
	defer ws.stop()
	times := newTable("leader silent, "+e.describe()+", given up after 5 ticks", "first write", "all writers", "longest gap", "full member")
	defer say("%v", times)
	for _, s := range silences {
		rounds := *silencesFlag
		if s.brief || *onlyFlag != "" {
			rounds = max(rounds, 1)
		}
		for range rounds {
			if *onlyFlag != "" && !slices.Contains(strings.Split(*onlyFlag, ","), s.name) {
				break
			}
			if (s.in || s.out) && e.SeparateHosts() != nil {
				t.Logf("%s: left out, it needs separate hosts", s.name)
				break
			}
			ws.silence(ctx, times, s)
		}
	}
	result, err := ws.check(ctx)
	t.Log(result)
	if err != nil {
		t.Error(err)
	}
}

// silence makes the leader silent once and adds a row to the table.
func (ws *writers) silence(ctx context.Context, times *table, s silence) {
	leader := ws.goodWeather(ctx)
	if s.in || s.out {
		ws.e.cutOff(leader, s.in, s.out, s.clients)
	} else {
		leader.Pause()
	}
	begun := time.Now()
	held, cancel := context.WithTimeout(ctx, silenceHeld)
	defer cancel()
	if strict() { // ZooKeeper does not give up its leader in every kind of silence
		servertest.Eventually(ws.e.t, "a write is acknowledged while the leader is "+s.name, func() bool {
			first, _ := ws.since(begun)
			return len(first) > 0
		})
	}
	_ = ws.awaitAll(held, begun) // the table shows whether all writers have succeeded
	first, all := ws.since(begun)
	gap := ws.gap()
	healed := time.Now()
	ws.e.Heal()
	leader.Resume()
	back := ws.e.awaitMember(ctx, leader, healed)
	row := []time.Duration{notYet, notYet, gap, back}
	if len(first) > 0 {
		row[0] = first[0]
	}
	if all {
		row[1] = first[len(first)-1]
	}
	times.add(fmt.Sprintf("%s (%v)", s.name, leader), row...)
}
