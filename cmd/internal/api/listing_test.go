package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	root       = "../../.."
	regenerate = "go run ./cmd/internal/api >cmd/internal/api/testdata/api.txt"
)

func TestListingMatchesTheCode(t *testing.T) {
	// Reading every directory invalidates the cached result when a file is added. The cache does not see the files that go list reads.
	err := filepath.WalkDir(root, func(_ string, entry fs.DirEntry, _ error) error {
		if entry != nil && slices.Contains([]string{".git", "testdata", "node_modules"}, entry.Name()) && entry.IsDir() {
			return filepath.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	committed, err := os.ReadFile("testdata/api.txt")
	if err != nil {
		t.Fatal(err)
	}
	if changes := changesSince(t, string(committed), root); changes != "" {
		t.Errorf("the public API differs from its listing:\n%s\nEach added name is a permanent commitment, so prefer an unexported name or "+
			"a package below a directory named internal. A released name must stay. If the change is intended, run:\n\n\t%s", changes, regenerate)
	}
}

// changesSince returns the lines that the module in dir adds to a listing, marked with +, and those that it lacks, marked with -.
func changesSince(t *testing.T, listing, dir string) string {
	t.Helper()
	now, err := listAPI(dir)
	if err != nil {
		t.Fatal(err)
	}
	before := strings.FieldsFunc(listing, func(r rune) bool { return r == '\n' || r == '\r' })
	if !slices.IsSorted(before) {
		return "the listing is not sorted\n"
	}
	var changes strings.Builder
	report := func(mark string, lines, other []string) {
		for _, line := range lines {
			if _, found := slices.BinarySearch(other, line); !found {
				changes.WriteString(mark + line + "\n")
			}
		}
	}
	report("-", before, now)
	report("+", now, before)
	return changes.String()
}

var example = fstest.MapFS{
	"go.mod":                  {Data: []byte("module example.com/m\ngo 1.26\n")},
	"tool/main.go":            {Data: []byte("package main\nvar Command int")},
	"e2e/a_test.go":           {Data: []byte("package e2e\nvar Test int")},
	testKit + "/a.go":         {Data: []byte("package servertest\nvar Kit int")},
	"internals/a.go":          {Data: []byte("package internals")},
	"a/a_linux.go":            {Data: []byte("package a\nvar Linux bool")},
	"a/a_darwin.go":           {Data: []byte("package a\nvar Darwin bool")},
	"a/internal/impl/impl.go": {Data: []byte("package impl\ntype T struct{ F int }\nfunc (*T) M() {}\ntype Unreachable int")},
	"a/a.go": {Data: []byte(`package a
import "example.com/m/a/internal/impl"
const C, c = 1, 2
var Table = [...][]int{{1}, {2, 3}}
type Alias = impl.T
type base struct{ Promoted map[string][2]int; *base }
func (base) Value(n int) (err error) { return nil }
type S struct{ base; *Alias; hidden int; Hook func(name string, rest ...any) <-chan struct{} }
type I interface{ error; sealed() }
type List[T comparable] []T
type result struct{ OK bool }
func New[T ~int](l List[T]) (*result, error) { return nil, nil }`)},
}

func TestListingOfAnExample(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, example); err != nil {
		t.Fatal(err)
	}
	const listing = `
pkg a, const C untyped int
pkg a, func New[T interface{~int}](List[T]) (*result, error)
pkg a, func Removed()
pkg a, method (S) M()
pkg a, method (S) Value(int) error
pkg a, package a
pkg a, type Alias = a/internal/impl.T
pkg a, type I interface
pkg a, type I interface, Error() string
pkg a, type I interface, unexported methods
pkg a, type List[T comparable] []T
pkg a, type S struct
pkg a, type S struct, Hook func(string, ...any) <-chan struct{}
pkg a, type S struct, Promoted map[string][2]int
pkg a, type S struct, embedded Alias *a/internal/impl.T
pkg a, type result struct
pkg a, type result struct, OK bool
pkg a, var Linux bool
pkg a, var Table [2][]int
pkg a/internal/impl, method (*T) M()
pkg a/internal/impl, type T struct
pkg a/internal/impl, type T struct, F int`
	if got, want := changesSince(t, listing, dir), "-pkg a, func Removed()\n+pkg internals, package internals\n"; got != want {
		t.Errorf("the changes are\n%swant\n%s", got, want)
	}
}
