package command

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestPasswordRotation(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	digest, _ := auth.NewDigest("", "")
	a.succeeds("cli create /shop", "")
	a.succeeds("cli create /shop/tables v digest:"+digest.ID("shop:secret")+":cdrwa", "")
	a.succeeds("user add shop --password-stdin", "")
	m := a.Follower()
	old := []*client.Client{m.Connect(digestLogins("shop:secret")), m.Connect(saslLogin("shop", "secret"))}
	for _, c := range old {
		if err := c.Sync(servertest.Context(t), "/shop"); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := a.runWithInput("user passwd shop --password-stdin", "second"); err == nil || !strings.Contains(out, "--keep-old") {
		t.Fatalf("replacing a password that is in use: %v: %s", err, out)
	}
	out, err := a.runWithInput("user passwd shop --keep-old --password-stdin", "second")
	if err != nil || !strings.Contains(out, "only by the digest") {
		t.Fatalf("%v: %s", err, out)
	}
	a.succeeds("user add shop --subtree /shop --yes", "")
	a.wantCreate(m.Connect(digestLogins("shop:second")), "/shop/tables/a", nil)
	a.wantCreate(m.Connect(saslLogin("shop", "second")), "/shop/tables/b", nil)
	a.fails("user passwd shop --drop-old", "without it: 2 (")
	if out, err := a.runWithInput("user passwd shop --password-stdin", "second"); err == nil {
		t.Fatalf("ending the rotation without --drop-old: %s", out)
	}
	old = append(old, m.Connect(saslLogin("shop", "secret")))
	a.succeeds("user passwd shop --drop-old --force", "still use the old password")
	for _, c := range old {
		c.Close()
	}
	servertest.Await(t, "no client has the old password", func() error {
		if out, err := a.run("user passwd shop --drop-old"); err != nil || strings.Contains(out, "warning") {
			return errors.New(out)
		}
		return nil
	})

	o := client.Options{Servers: a.Addresses()}
	a.ConfigureClient(&o)
	saslLogin("shop", "secret")(&o)
	if c, err := client.Connect(servertest.Context(t), o); err == nil {
		c.Close()
	}
	a.awaitStatus("without a valid login")

	if out, err := a.runWithInput("user passwd shop --keep-old --password-stdin", "third"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	m.Kill()
	a.fails("user passwd shop --drop-old", "does not respond")
	a.succeeds("user passwd shop --drop-old --force", "has not listed its clients")
}
