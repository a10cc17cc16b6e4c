//go:build full

package subtree_test

import (
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// TestWrappedCounters imports a node whose versions and cversion are negative, as an early release exported it, and then copies it.
func TestWrappedCounters(t *testing.T) {
	t.Parallel()
	c := login(start(t), super)
	text := `{"format":"troupe-export/1","source":"/app"}` + "\n" +
		`{"path":".","creates":-1000,"dataVersion":-5,"aclVersion":-7}` + "\n" + `{"nodes":1}` + "\n"
	for _, path := range []string{"/imported", "/copied"} {
		_, err := compare(t, text, subtree.Place{Client: c, Path: path}).Apply(t.Context(), subtree.ApplyOptions{})
		must(t, err)
		text = export(t, c, path)
		_, stat, err := c.Get(t.Context(), path)
		must(t, err)
		if stat.Version != -5 || stat.Aversion != -7 || stat.Cversion != -2000 {
			t.Errorf("%s has %+v", path, stat)
		}
		if name := create(t, c, path+"/", nil, client.CreateOptions{Mode: client.PersistentSequential}); name != path+"/2147482648" {
			t.Errorf("the next sequential node is %s", name)
		}
	}
}
