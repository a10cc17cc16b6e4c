//go:build full && unix

package width

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// fixture is the state of one measurement.
type fixture struct {
	testing.TB
	ctx    context.Context
	n      int
	random *rand.Rand
	dir    string
	names  []string // one for each item
	paths  []string // of the items that are nodes, parents first

	server  *servertest.Member
	client  *client.Client
	conns   []*client.Conn
	posted  chan string // the bodies that a stage has posted
	closers []func()
}

func newFixture(t testing.TB, n int) *fixture {
	f := &fixture{TB: t, ctx: t.Context(), n: n, random: rand.New(rand.NewPCG(*seed, 0)), dir: t.TempDir()}
	for i := range n {
		f.names = append(f.names, fmt.Sprintf("item-%s-%d", f.word(), i))
	}
	return f
}

// start starts the server, and creates /t, the parent of the items.
func (f *fixture) start(o servertest.Options, keys ...string) {
	o.Keys = servertest.Keys(append(keys, "console.write=true", "forceSync=no")...)
	f.server = servertest.Start(f, o).Members[0]
	f.client = f.server.Connect()
	f.closers = append(f.closers, f.server.Stop, f.client.Abandon)
	f.create("/t", nil)
}

// close does not wait for the end of the benchmark, because idle servers and clients would count in the next measurement.
func (f *fixture) close() {
	for _, closer := range slices.Backward(f.closers) {
		closer()
	}
}

func (f *fixture) dial() *client.Conn {
	conn, err := client.Dial(f.ctx, f.server.Address(), client.Options{Timeout: servertest.Timeout})
	f.ok(err)
	f.closers = append(f.closers, func() { _ = conn.Close() })
	return conn
}

func (f *fixture) ok(err error) {
	if err != nil {
		f.Helper() // it is too slow for measured loops
		f.Fatal(err)
	}
}

// errorOf discards the value of a call.
func errorOf[T any](_ T, err error) error { return err }

func (f *fixture) create(path string, data []byte) {
	f.ok(errorOf(f.client.Create(f.ctx, path, data, client.Persistent)))
}

// expand replaces $dir with the fixture's directory, $data with the server's, and $n with the number of items.
func (f *fixture) expand(text string) string {
	return strings.NewReplacer("$dir", f.dir, "$data", f.server.DataDir(), "$n", strconv.Itoa(f.n)).Replace(text)
}

func (f *fixture) file(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) word() string {
	letters := make([]byte, 3+f.random.IntN(10))
	for i := range letters {
		letters[i] = byte('a' + f.random.IntN(26))
	}
	return string(letters)
}

// value returns a small JSON document, such as applications store.
func (f *fixture) value() []byte {
	return fmt.Appendf(nil, `{"host":"%s.example","port":%d,"weight":%.2f,"tags":["%s","%s"]}`,
		f.word(), f.random.IntN(1<<16), f.random.Float64(), f.word(), f.word())
}

// The following functions are the checks of rows.

var itemName = regexp.MustCompile(`item-[a-z]+-\d+`)

// namesAll reports whether the output has the name of each item.
func namesAll(f *fixture, output string) bool {
	found := itemName.FindAllString(output, -1)
	slices.Sort(found)
	return len(slices.Compact(found)) == f.n
}

// repeats returns the check that the output has a text at least once for each item.
func repeats(text string) func(*fixture, string) bool {
	return func(f *fixture, output string) bool { return strings.Count(output, text) >= f.n }
}

// matches returns the check that the output matches a pattern. $n is the number of items, and $all also counts their parent.
func matches(pattern string) func(*fixture, string) bool {
	return func(f *fixture, output string) bool {
		expanded := strings.ReplaceAll(f.expand(pattern), "$all", strconv.Itoa(f.n+1))
		return regexp.MustCompile(expanded).MatchString(output)
	}
}

// counted is the check that the output is the number of items.
func counted(f *fixture, output string) bool { return output == strconv.Itoa(f.n) }

// storedAt returns the check that a node has a descendant for each item.
func storedAt(path string) func(*fixture, string) bool {
	return func(f *fixture, _ string) bool {
		n, err := f.client.DescendantCount(f.ctx, path)
		return err == nil && n == f.n
	}
}

func deleted(f *fixture, _ string) bool {
	names, err := f.client.ChildNames(f.ctx, "/")
	return err == nil && !slices.Contains(names, "t")
}
