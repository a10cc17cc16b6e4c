package custom

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// registry keeps built-in stages apart from a program's own, so that a release can add a stage whose ID a program already uses.
var registry = struct {
	mu           sync.Mutex
	builtIn, own map[string]Spec
}{builtIn: map[string]Spec{}, own: map[string]Spec{}}

// Register makes a stage available to all servers in this process. A server runs the stage if it is listed in the server's "stages"
// setting. The stage replaces a built-in stage with the same ID. Call Register from an init function. It panics if the Spec is invalid
// or the program has already registered the ID.
func Register(s Spec) {
	s.builtIn = false // the Spec may be derived from a built-in one
	register(registry.own, s)
}

// RegisterBuiltIn is low-level server plumbing. It is like Register, for the stages that are in every build.
func RegisterBuiltIn(s Spec) {
	s.builtIn = true
	register(registry.builtIn, s)
}

func register(stages map[string]Spec, s Spec) {
	if err := s.Check(); err != nil {
		panic(err)
	}
	registry.mu.Lock()
	defer registry.mu.Unlock()
	if _, taken := stages[s.ID]; taken {
		panic("duplicate stage ID " + s.ID)
	}
	stages[s.ID] = s
}

// IsBuiltIn is low-level server plumbing. It reports whether id names a built-in stage that no registered stage replaces.
func IsBuiltIn(id string) bool {
	registry.mu.Lock()
	defer registry.mu.Unlock()
	_, builtIn := registry.builtIn[id]
	_, replaced := registry.own[id]
	return builtIn && !replaced
}

// Registered is low-level server plumbing. It lists the registered stages by ID.
func Registered() []Spec {
	registry.mu.Lock()
	defer registry.mu.Unlock()
	all := maps.Clone(registry.builtIn)
	maps.Copy(all, registry.own)
	return slices.SortedFunc(maps.Values(all), func(a, b Spec) int { return strings.Compare(a.ID, b.ID) })
}
