//go:build full && unix

package width

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The usual sizes.
const (
	nodes      = 2000
	requests   = 500
	sessions   = 100
	contenders = 10
)

// An input starts the server and prepares the items of a row.
type input func(*fixture)

// then returns an input that also runs a step of a row.
func (first input) then(step func(*fixture) string) input {
	return func(f *fixture) {
		first(f)
		step(f)
	}
}

var (
	empty input = func(f *fixture) { f.start(servertest.Options{}) }
	flat        = empty.then(createFlat)
	tree        = empty.then(createTree)

	treeOnDisk = input(startOnDisk).then(createTree)
	connected  = empty.then(connect)
	watching   = connected.then(registerAndWatch)
	documents  = empty.then(createDocuments)
)

// startOnDisk starts a server whose superuser has the password "secret".
func startOnDisk(f *fixture) {
	f.start(servertest.Options{OnDisk: true}, "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=")
}

func takeSnapshot(f *fixture) string {
	return f.server.HTTP(http.MethodGet, "/commands/snapshot?streaming=false", "", "Authorization", "digest super:secret").Body
}

func createFlat(f *fixture) string {
	return f.createItems(func() string { return "/t" })
}

// createTree gives each node a parent among the first tenth of the nodes before it.
func createTree(f *fixture) string {
	return f.createItems(func() string {
		if i := f.random.IntN(len(f.paths)/10 + 2); i > 1 {
			return f.paths[i-2]
		}
		return "/t"
	})
}

func (f *fixture) createItems(parent func() string) string {
	for names := range slices.Chunk(f.names, 100) {
		var ops []client.Op
		for _, name := range names {
			path := parent() + "/" + name
			f.paths = append(f.paths, path)
			ops = append(ops, client.CreateOp(path, f.value(), client.CreateOptions{}))
		}
		f.ok(errorOf(f.client.Multi(f.ctx, ops...)))
	}
	return ""
}

// connect opens a session for each item.
func connect(f *fixture) string {
	for range f.n {
		f.conns = append(f.conns, f.dial())
	}
	return ""
}

// registerAndWatch gives each session an ephemeral node, and a watch on it and on its parent.
func registerAndWatch(f *fixture) string {
	for i, conn := range f.conns {
		s, err := conn.Session(f.ctx)
		f.ok(err)
		f.ok(errorOf(s.Create(f.ctx, "/t/"+f.names[i], f.value(), client.Ephemeral)))
		f.ok(errorOf(s.ExistsW(f.ctx, "/t/"+f.names[i])))
		f.ok(errorOf(s.ExistsW(f.ctx, "/t")))
	}
	return ""
}

// document returns a JSON object with a line for each item. Its versions differ in every tenth line.
func (f *fixture) document(version int) string {
	lines := make([]string, f.n)
	for i, name := range f.names {
		port := i
		if i%10 == 0 {
			port += version
		}
		lines[i] = fmt.Sprintf(`"%s":%d`, name, port)
	}
	return "{\n" + strings.Join(lines, ",\n") + "\n}\n"
}

func createDocuments(f *fixture) string {
	f.create("/a", []byte(f.document(0)))
	f.create("/b", []byte(f.document(1)))
	return ""
}

// writeCreates writes a file with a create command for each item.
func writeCreates(f *fixture) string {
	var script strings.Builder
	for _, name := range f.names {
		fmt.Fprintf(&script, "create /t/%s %s\n", name, f.word())
	}
	f.ok(os.WriteFile(f.file("creates"), []byte(script.String()), 0o600))
	return ""
}
