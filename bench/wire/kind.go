package wire

import "fmt"

// CreateKind is the type of node to create. Its values are the protocol's create flags.
type CreateKind uint32

// The node types. The server appends a sequence number to the name of a sequential node, and deletes an ephemeral node when its session
// ends.
const (
	Persistent          CreateKind = 0
	Ephemeral           CreateKind = 1
	Sequential          CreateKind = 2
	EphemeralSequential CreateKind = 3
)

// createKinds maps the names used on the command line to node types.
var createKinds = map[string]CreateKind{
	"plain": Persistent, "ephemeral": Ephemeral, "sequential": Sequential, "ephemeral-sequential": EphemeralSequential,
}

// ParseCreateKind parses "plain", "ephemeral", "sequential" or "ephemeral-sequential".
func ParseCreateKind(name string) (CreateKind, error) {
	kind, ok := createKinds[name]
	if !ok {
		return 0, fmt.Errorf("invalid kind %q: must be plain, sequential, ephemeral or ephemeral-sequential", name)
	}
	return kind, nil
}

// Numbered reports whether the server appends a sequence number to the node's name.
func (k CreateKind) Numbered() bool { return k&Sequential != 0 }
