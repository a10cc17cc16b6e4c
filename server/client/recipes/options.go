package recipes

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/server/client"
)

// An Option configures a recipe. A recipe ignores the options that do not apply to it.
type Option func(*settings)

// WithID sets the name under which other clients and operators see this participant. It is stored as the data of the participant's
// node, and need not be unique. The default names the executable, the host and the process, such as "billing@host7 (pid 4242)".
func WithID(id string) Option {
	return func(s *settings) { s.id = id }
}

// WithACL sets the ACL of the nodes that a recipe creates, including missing parents. The default gives every client all permissions.
// Participants must be able to read each other's nodes.
func WithACL(acl ...client.ACL) Option {
	return func(s *settings) { s.acl = slices.Clone(acl) }
}

// WithKazooLayout makes a recipe use the node names and data formats of Python's Kazoo instead of those of Java's Curator. All
// participants on one path must use the same layout.
func WithKazooLayout() Option {
	return func(s *settings) { s.kazoo = true }
}

// settings are the options of one recipe, with the defaults filled in.
type settings struct {
	id     string
	acl    []client.ACL // nil gives every client all permissions
	kazoo  bool
	decode func(data []byte, v any) error // nil means json.Unmarshal

	sharedCount bool // of a Counter
	simpleQueue bool
	lockPath    string // of a Queue; "" means the default of its layout
}

func newSettings(opts []Option) settings {
	s := settings{id: defaultID()}
	for _, opt := range opts {
		opt(&s)
	}
	return s
}

// parents returns the options for missing parent nodes. Curator creates containers, which the server deletes when they become empty.
// Kazoo creates a parent only once and fails if it disappears, so its parents are persistent.
func (s settings) parents() client.CreateOptions {
	if s.kazoo {
		return client.CreateOptions{Mode: client.Persistent, ACL: s.acl}
	}
	return client.CreateOptions{Mode: client.Container, ACL: s.acl}
}

var defaultID = sync.OnceValue(func() string {
	executable := "go"
	if len(os.Args) > 0 {
		executable = filepath.Base(os.Args[0])
	}
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return fmt.Sprintf("%s@%s (pid %d)", executable, host, os.Getpid())
})

// newHex returns a random (version 4) UUID as 32 hexadecimal digits, the form that Kazoo uses in node names.
func newHex() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6] = b[6]&0x0f | 0x40
	b[8] = b[8]&0x3f | 0x80
	return hex.EncodeToString(b[:])
}

// newUUID returns a random UUID with dashes, the form that Curator uses in node names.
func newUUID() string {
	h := newHex()
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}
