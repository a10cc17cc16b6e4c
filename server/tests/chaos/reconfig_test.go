package chaos

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// changer changes who belongs to an ensemble while writers are at work.
type changer struct {
	*ensemble
	writers *writers
	now     []*servertest.Member // who belongs to it
	times   *table
}

// TestReconfig lets an ensemble grow from three members to five and shrink to three again, and then replaces each
// member by a new one in turn, all under load and without losing an acknowledged write.
func TestReconfig(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys("reconfigEnabled=true", "standaloneEnabled=false", "skipACL=yes")
	e := newEnsemble(t, servertest.Options{Voters: 3, Spares: 5, Keys: keys})
	for _, m := range e.Founders() {
		e.configureDynamic(m, e.Founders())
	}
	ctx := testContext(t, 12*servertest.Timeout)
	e.StartAll()
	ws, err := startWriters(ctx, e)
	if err != nil {
		t.Fatal(err)
	}
	defer ws.stop()
	c := &changer{ensemble: e, writers: ws, now: e.Founders(), times: newTable(
		fmt.Sprintf("members come and go, %s, tick %v", *targetFlag, *tickFlag), "change done", "longest gap", "new member")}
	defer say("%v", c.times)
	s := e.Members
	for _, step := range []struct{ in, out *servertest.Member }{
		{in: s[3]}, {in: s[4]}, {out: s[0]}, {out: s[1]}, {s[5], s[2]}, {s[6], s[3]}, {s[7], s[4]},
	} {
		c.change(ctx, step.in, step.out)
	}
	result, err := ws.check(ctx)
	t.Log(result)
	if err != nil {
		t.Error(err)
	}
	if _, err := e.agree(ctx); err != nil {
		t.Error(err)
	}
}

// configureDynamic lists the given members in m's dynamic configuration file instead of its zoo.cfg.
func (e *ensemble) configureDynamic(m *servertest.Member, members []*servertest.Member) {
	e.t.Helper()
	m.Configure(members...)
	file, lines := m.ConfigFile()+".dynamic", ""
	for _, other := range members {
		m.Set(fmt.Sprintf("server.%d=", other.ID))
		lines += other.ServerLine() + "\n"
	}
	m.Set("dynamicConfigFile=" + file)
	e.must(os.WriteFile(file, []byte(lines), 0o644))
}

// change takes one member in and another one out, either of which may be nil.
func (c *changer) change(ctx context.Context, in, out *servertest.Member) {
	leader := c.writers.goodWeather(ctx)
	request := client.Reconfig{Version: -1}
	label := fmt.Sprintf("%d members", len(c.now))
	if in != nil {
		c.configureDynamic(in, append(slices.Clone(c.now), in))
		in.Start()
		request.Joining = in.ServerLine()
		label += fmt.Sprintf(", %v comes", in)
	}
	if out != nil {
		request.Leaving = fmt.Sprint(out.ID)
		label += fmt.Sprintf(", %v goes", out)
		if leader == out {
			label += ", which leads"
		}
	}
	begun := time.Now()
	c.must(c.ask(ctx, request, in, out))
	changed, joined := time.Since(begun), none
	c.now = slices.DeleteFunc(c.now, func(m *servertest.Member) bool { return m == out })
	if in != nil {
		c.now = append(c.now, in)
		joined = c.awaitMember(ctx, in, begun)
	}
	c.writers.serve(addresses(c.now))
	if out != nil {
		out.Stop()
	}
	c.must(c.writers.awaitAll(ctx, time.Now()))
	c.times.add(label, changed, c.writers.gap(), joined)
}

// serve tells the writers which servers there are.
func (ws *writers) serve(addresses []string) {
	for _, w := range ws.list {
		w.mu.Lock()
		w.servers = addresses
		w.mu.Unlock()
	}
}

// ask asks for a change until it is done: a member that comes has to be in touch with the leader first, and when the
// leader goes its answer may be lost.
func (c *changer) ask(ctx context.Context, request client.Reconfig, in, out *servertest.Member) error {
	conn, err := c.connect(ctx, client.Options{Servers: addresses(c.Running(in, out))})
	if err != nil {
		return err
	}
	defer conn.Close()
	return servertest.Poll(ctx, "the change of members is done", func() error {
		trying, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if err := conn.Sync(trying, messages.ConfigPath); err != nil {
			return err
		}
		now, _, err := conn.Config(trying, false)
		if err != nil {
			return err
		}
		if (in == nil || listed(now, in)) && (out == nil || !listed(now, out)) {
			return nil
		}
		_, _, err = conn.Reconfig(trying, request)
		if err == nil {
			return nil
		}
		return fmt.Errorf("asked for %+v: %w", request, err)
	})
}

// listed tells whether a configuration contains a member.
func listed(config []byte, m *servertest.Member) bool {
	return strings.Contains(string(config), fmt.Sprintf("server.%d=", m.ID))
}
