package command

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func asBilling(o *client.Options) {
	o.SASL = digestmd5.NewClient(digestmd5.Clients, "billing", "secret")
}

// awaitOutput repeats a command, whatever its exit code, until it prints all of the texts.
func (a applications) awaitOutput(args string, texts ...string) {
	a.t.Helper()
	servertest.Await(a.t, "the output of troupe "+args, func() error {
		out, _ := a.run(args)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return fmt.Errorf("no %q in:\n%s", text, out)
			}
		}
		return nil
	})
}

func TestWhoExplainsAnExpiry(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	a.succeeds("user add billing --password-stdin --subtree /billing", "billing")
	a.awaitOutput("cli ls /billing", "[]")
	leader, follower := a.Leader(), a.Follower()
	c := follower.Connect(asBilling, func(o *client.Options) { o.Timeout = 6 * time.Second })
	if _, err := c.Create(servertest.Context(t), "/billing/leader", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	id, _ := c.Session()
	c.Abandon()
	for _, m := range []*servertest.Member{leader, follower} {
		m.AwaitLog(fmt.Sprintf(`"session":"%v","reason":"expired","timeout_ms":6000,"users":["sasl:billing"],"client":"127.`, id))
	}
	a.succeeds(fmt.Sprint("cli who ", id), "expired, and lost /billing/leader")
	a.succeeds(fmt.Sprint("cli who ", int64(id)), "exited or was killed")
	a.succeeds("cli who -ended billing", "of sasl:billing at 127.")
	a.succeeds("cli -o json who -ended /billing/leader", `"reason":"expired"`)
	a.succeeds("cli who -ended /other", "no member remembers")
	for _, subject := range []string{id.String(), "billing", "/billing/leader", ""} {
		a.succeeds("who "+subject, "expired, and lost /billing/leader")
	}
	a.fails("who /billing/other", "troupe history /billing/other")
	a.succeeds("history /billing/leader", "sasl:billing 127.")
	a.succeeds(fmt.Sprint("cli -o json who ", id), `"reason":"expired"`)

	// The leader has kept a copy of the follower's part, and a member without a quorum still reports.
	bystander, _ := leader.Connect(asBilling).Session()
	for _, m := range a.Running(leader) {
		m.Kill()
	}
	a.awaitOutput("cli who -ended "+id.String(), "of sasl:billing", "is down")
	servertest.Await(t, "the loss of the quorum is recorded", func() error {
		if out, _ := a.run("cli who " + bystander.String()); !strings.Contains(out, "(not_serving)") {
			return errors.New(out)
		}
		return nil
	})
	a.awaitOutput("who /billing/leader", "expired, and lost /billing/leader")
	for _, command := range []string{"who", "cli who billing", "who /billing/leader", "cli top"} {
		a.fails(command, "")
	}
}

func TestWhoListsDenials(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	a.succeeds("user add billing --password-stdin --subtree /billing", "billing")
	a.succeeds("user add shared --password-stdin --subtree /shared", "shared")
	m, ctx := a.Members[0], servertest.Context(t)
	c := m.Connect(asBilling)
	for range 2 {
		if _, _, err := c.Get(ctx, "/shared"); !errors.Is(err, messages.ErrNoAuth) {
			t.Fatal(err)
		}
	}
	a.wantCreate(c, "/shared/rates", messages.ErrNoAuth)
	if _, err := c.Multi(ctx, client.CheckOp("/billing", -1), client.SetOp("/shared", nil, -1)); !errors.Is(err, messages.ErrNoAuth) {
		t.Fatal(err)
	}
	id, _ := c.Session()
	reads := slices.Repeat([]client.Op{client.GetOp("/shared")}, 100)
	if _, err := c.MultiRead(ctx, reads...); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"cli who -denied billing", "cli who -denied /shared", "cli who " + id.String()} {
		a.awaitOutput(command, "getData was denied, because it requires READ on the node: /shared (3 times since",
			"it requires CREATE on the parent /shared, for /shared/rates",
			"setData was denied, because it requires WRITE on the node: /shared\n")
	}
	a.succeeds("who billing", "troupe cli getAcl PATH\n")
	m.AwaitLog(`"op":"setData","permission":"WRITE on the node","path":"/shared"`)
	a.succeeds("user remove billing --yes", "billing")
	a.awaitOutput("cli who -denied billing", "(user_removed)")
}

func TestWhoListsTheRefusedLoginsOfAUser(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	for _, user := range []string{"app1", "app2"} {
		a.succeeds("user add "+user+" --password-stdin", user)
	}
	refused := func(user string) {
		cmd := exec.CommandContext(servertest.Context(t), servertest.Binary(t), "cli", "ls", "/")
		cmd.Env = append(a.Env(), "TROUPE_SASL_USER="+user, "TROUPE_SASL_PASSWORD=wrong")
		if out, err := cmd.CombinedOutput(); err == nil {
			t.Fatalf("%s has logged in: %s", user, out)
		}
	}
	for _, user := range []string{"app1", "app2", "stranger"} {
		refused(user)
	}
	for user, other := range map[string]string{"app1": "app2", "sasl:app2": "app1"} {
		a.awaitOutput("who "+user, "an anonymous client", "was refused", "(login_failed)")
		if out, _ := a.run("who " + user); strings.Contains(out, other) {
			t.Errorf("who %s: %s", user, out)
		}
	}
	if out, _ := a.run("who --json"); strings.Contains(out, "stranger") {
		t.Errorf("an unknown name, which may be a password, is recorded: %s", out)
	}
}

func TestTopCountsClosedConnections(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	a.succeeds("user add billing --password-stdin", "billing")
	top := regexp.MustCompile(`sasl:billing +(0 +)?([1-9]|0\.[1-9]).*\(\d+ closed\)`)
	for _, command := range []string{"top", "top --group user"} {
		servertest.Await(t, command+" lists the short sessions", func() error {
			printed := make(chan string, 1)
			go func() {
				out, _ := a.run(command)
				printed <- out
			}()
			for len(printed) == 0 {
				_ = a.Members[0].Connect(asBilling).Close()
			}
			if out := <-printed; !top.MatchString(out) {
				return errors.New(out)
			}
			return nil
		})
	}
}

func TestLogLevel(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	a.fails("log-level loud", "loud")
	a.fails("log-level debug --for 25h", "at most 24h")
	a.fails("log-level debug --member 9", "no server with that id")
	a.succeeds("log-level debug --for 10m --member 2", "server 2 logs at the level debug for 10m0s")
	for _, m := range a.Members[:2] {
		_ = m.Connect().Close()
	}
	a.Members[1].AwaitLog(`"reason":"closed"`)
	if log := a.Members[0].Log(); strings.Contains(log, `"level":"debug"`) {
		t.Errorf("server 1 was changed too:\n%s", log)
	}
	a.Members[2].Kill()
	a.fails("log-level error", "server 2 logs at its configured level, info\nserver 3 was not changed")
}

func TestAPausedServerReportsIt(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	m := a.Follower()
	m.Pause()
	a.awaitStatus("2 of 3 voters") // the status waits two seconds for the member
	m.Resume()
	a.awaitStatus("the process was paused for")
	m.AwaitLog("the process was paused for")
}
