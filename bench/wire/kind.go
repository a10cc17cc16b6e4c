package wire

import "fmt"

// CreateKind is what sort of node a create makes. It is the protocol's number.
type CreateKind uint32

// The kinds of node. A sequential one gets a number from the server, an
// ephemeral one goes with its session.
const (
	Persistent          CreateKind = 0
	Ephemeral           CreateKind = 1
	Sequential          CreateKind = 2
	EphemeralSequential CreateKind = 3
)

// createKinds names the kinds for the command line.
var createKinds = map[string]CreateKind{
	"plain": Persistent, "ephemeral": Ephemeral, "sequential": Sequential, "ephemeral-sequential": EphemeralSequential,
}

// ParseCreateKind understands plain, ephemeral, sequential and
// ephemeral-sequential.
func ParseCreateKind(name string) (CreateKind, error) {
	kind, ok := createKinds[name]
	if !ok {
		return 0, fmt.Errorf("invalid kind %q: must be plain, sequential, ephemeral or ephemeral-sequential", name)
	}
	return kind, nil
}

// Numbered says that the server adds a number to the name.
func (k CreateKind) Numbered() bool { return k&Sequential != 0 }
