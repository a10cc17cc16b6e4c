//go:build full

package cmdtest

import (
	"io"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestChildInItsOwnProcessGroupIsKilled(t *testing.T) {
	held, childEnd, err := os.Pipe()
	must(t, err)
	defer held.Close()
	t.Run("start", func(t *testing.T) {
		p := Command(t, "bash", "-c", "set -m; tail -f /dev/null >/dev/null 2>&1 & echo started; wait")
		p.Cmd.ExtraFiles = []*os.File{childEnd}
		p.Start().Stdout.Await(t, "started")
	})
	must(t, childEnd.Close())
	closed := make(chan error, 1)
	go func() {
		_, err := io.ReadAll(held)
		closed <- err
	}()
	must(t, servertest.Receive(t, "the child has exited", closed))
}
