package e2e_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// What is on disk is there again for the next program, and for a server that was stopped.
func TestEmbedOnDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	ctx := servertest.Context(t)
	for round, servers := range []int{3, 3} {
		e, err := server.Embed(ctx, server.EmbedOptions{
			Servers: servers, Observers: 1, Dir: dir, Keys: servertest.Keys("initLimit=300", "syncLimit=300"), // load cannot reach these
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(e.Stop)
		c := servertest.Connect(t, e.ConnectString())
		if round == 0 {
			if _, err := c.Create(ctx, "/kept", []byte("x"), client.Persistent); err != nil {
				t.Fatal(err)
			}
		}
		if data, _, err := c.Get(ctx, "/kept"); err != nil || string(data) != "x" {
			t.Fatalf("round %d: %q, %v", round, data, err)
		}
		e.StopServer(4)
		if e.Server(4) != nil {
			t.Fatal("a stopped server is still there")
		}
		if err := e.StartServer(ctx, 4); err != nil {
			t.Fatal(err)
		}
		again := servertest.Connect(t, e.Address(4))
		if err := again.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if _, err := again.Exists(ctx, "/kept"); err != nil {
			t.Fatal(err)
		}
		e.Stop()
	}
}

func TestEmbedTellsWhatIsWrong(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]server.EmbedOptions{
		"tickTime":             {Keys: map[string]string{"tickTime": "soon"}},
		`"none-such"`:          {Keys: map[string]string{"stages": "none-such"}},
		"-1 observers":         {Observers: -1},
		"at most 255":          {Servers: 200, Observers: 56},
		"a path, such as /app": {Keys: map[string]string{"stages": "ratelimit", "stage.ratelimit.node": "limits"}},
	} {
		if _, err := server.Embed(servertest.Context(t), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want it to name %s", err, want)
		}
	}
}
