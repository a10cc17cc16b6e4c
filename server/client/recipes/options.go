package recipes

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/server/client"
)

// An Option configures a recipe. An option that does not apply to the recipe has no effect, and is reported once with a warning:
// to client.Options.Logger, or to slog.Default if there is none.
type Option func(*settings)

// An optionName identifies an Option in warnings.
type optionName string

const (
	optID          optionName = "WithID"
	optACL         optionName = "WithACL"
	optKazoo       optionName = "WithKazooLayout"
	optDecoder     optionName = "WithDecoder"
	optSharedCount optionName = "WithSharedCount"
	optSimpleQueue optionName = "WithSimpleQueue"
	optLockPath    optionName = "WithLockPath"
)

// usedOptions lists the options that have an effect on each recipe. The other recipes have none.
var usedOptions = map[string][]optionName{
	"Mutex":         {optID, optACL, optKazoo},
	"RWMutex":       {optID, optACL, optKazoo},
	"Semaphore":     {optID, optACL, optKazoo},
	"Election":      {optID, optACL, optKazoo},
	"DoubleBarrier": {optID, optACL, optKazoo},
	"Queue":         {optID, optACL, optKazoo, optSimpleQueue, optLockPath},
	"Counter":       {optACL, optKazoo, optSharedCount},
	"Barrier":       {optACL, optKazoo},
	"Registration":  {optACL, optKazoo},
	"Group":         {optACL, optKazoo},
	"Value":         {optDecoder},
}

func newOption(name optionName, apply func(*settings)) Option {
	return func(s *settings) {
		s.given = append(s.given, name)
		apply(s)
	}
}

// WithID sets the name under which other clients and operators see this participant. It is stored as the data of the participant's
// node, and need not be unique. The default names the executable, the host and the process, such as "billing@host7 (pid 4242)".
func WithID(id string) Option {
	return newOption(optID, func(s *settings) { s.id = id })
}

// WithACL sets the ACL with which a recipe creates its own nodes: the node at its path and the nodes below. Missing ancestors are shared
// with other programs, so they get the default ACL, which gives every client all permissions; create them in advance to protect them.
// Participants must be able to read each other's nodes. A nil list means the default.
func WithACL(acl ...client.ACL) Option {
	return newOption(optACL, func(s *settings) { s.acl = slices.Clone(acl) })
}

// WithKazooLayout makes a recipe use the node names and data formats of Python's Kazoo instead of those of Java's Curator. All
// participants on one path must use the same layout.
func WithKazooLayout() Option {
	return newOption(optKazoo, func(s *settings) { s.kazoo = true })
}

// settings are the options of one recipe, with the defaults filled in.
type settings struct {
	given []optionName
	roots []string // the recipe owns these nodes and their descendants

	id     string
	acl    []client.ACL // nil gives every client all permissions
	kazoo  bool
	decode func(data []byte, v any) error // nil means json.Unmarshal

	sharedCount bool // of a Counter
	simpleQueue bool
	lockPath    string // of a Queue; "" means the default of its layout
}

// newSettings applies the options of the named recipe at path, and reports those that it does not use.
func newSettings(conn *client.Conn, recipe, path string, opts []Option) settings {
	s := settings{id: defaultID(), roots: []string{path}}
	for _, opt := range opts {
		opt(&s)
	}
	for _, name := range s.given {
		if conn != nil && !slices.Contains(usedOptions[recipe], name) {
			unusedOption{conn, recipe, name}.report(path)
		}
	}
	return s
}

type unusedOption struct {
	conn   *client.Conn
	recipe string
	name   optionName
}

// reportedOptions is a set of unusedOption. It prevents a flood of warnings from a program that creates a recipe for each use.
var reportedOptions sync.Map

// report logs a warning. An error would break programs that pass the same options to all their recipes.
func (u unusedOption) report(path string) {
	if _, reported := reportedOptions.LoadOrStore(u, true); reported {
		return
	}
	context.AfterFunc(u.conn.Context(), func() { reportedOptions.Delete(u) })
	log := u.conn.Logger()
	if log.Handler() == slog.DiscardHandler {
		log = slog.Default()
	}
	log.Warn("the option has no effect on this recipe; remove it", "option", string(u.name), "recipe", u.recipe, "path", path)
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
