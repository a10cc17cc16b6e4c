package server_test

import (
	"path"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestKeptFileGivesWayToTheLog(t *testing.T) {
	t.Parallel()
	mem := disk.NewMemFS()
	mem.Capacity = 24 << 20
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.FS = mem }})
	c, dir := e.Connect(), e.Members[0].Server().Env().Store.Dir().LogDir
	free, err := mem.Free(dir)
	disktest.Must(t, err)
	disktest.Must(t, disk.WriteFileAtomic(mem, path.Join(dir, "kept.000001.log.1"), make([]byte, free-1<<20)))
	_, err = c.Create(t.Context(), "/n", nil, client.Persistent)
	disktest.Must(t, err)
	for range 20 {
		servertest.Await(t, "a write", func() error {
			_, err := c.Set(t.Context(), "/n", make([]byte, 500<<10), -1)
			return err
		})
	}
}
