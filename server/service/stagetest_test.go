//go:build full

package service_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/service"
)

// sweeper returns a service that publishes its server's id in the ephemeral node /owner, and deletes the node /job whenever it appears.
func sweeper(starts *atomic.Int32) custom.Spec {
	run := func(ctx context.Context, env *custom.Env, conn *client.Conn) error {
		starts.Add(1)
		if _, err := conn.Create(ctx, "/owner", fmt.Append(nil, env.Server), client.Ephemeral); err != nil {
			return err
		}
		for _, err := range conn.Watch(ctx, "/job", client.WatchOptions{}) {
			if err != nil {
				return err
			}
			_ = conn.Delete(ctx, "/job", client.AnyVersion) // the node may not exist
		}
		return nil
	}
	roles := []custom.Role{custom.RoleLeader, custom.RoleStandalone}
	return custom.Spec{ID: "sweeper", Place: custom.Service, Roles: roles, New: service.Run(run)}
}

func TestServiceRunsInStagetest(t *testing.T) {
	t.Parallel()
	var starts atomic.Int32
	e := stagetest.NewEnsemble(t, stagetest.Options{}, sweeper(&starts))
	for _, change := range []func(){func() {}, func() { e.TransferLeadership(e.Followers()[0]) }, func() { e.Kill(e.Leader()) }} {
		change()
		c := e.Leader().Connect()
		ownedByLeader := func() bool { owner, _ := c.Get("/owner"); return owner == fmt.Sprint(e.Leader().ID()) }
		e.Await("the service runs on the leader", ownedByLeader)
		before := starts.Load()
		e.Pass(2 * time.Minute)
		c = e.Leader().Connect()
		if code := c.Create("/job", ""); code != messages.ErrOK {
			t.Fatal(code)
		}
		e.Await("the job is deleted", func() bool { _, code := c.Get("/job"); return code == messages.ErrNoNode })
		if !ownedByLeader() || starts.Load() != before {
			t.Fatal("the service lost its session while the clock advanced")
		}
	}
}

func TestServicePassesTheConformanceSuite(t *testing.T) {
	t.Parallel()
	stagetest.Run(t, stagetest.Options{}, sweeper(new(atomic.Int32)))
}
