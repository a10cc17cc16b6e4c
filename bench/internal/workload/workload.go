//go:build unix

package workload

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

//go:embed bundled/*.yaml
var bundled embed.FS

// Limits of a workload. [Workload.Validate] limits their products.
const (
	maxFileBytes  = 1 << 20
	maxValues     = 2_000_000 // YAML nodes after expanding aliases; a file without aliases has fewer
	maxNodes      = 5_000_000
	maxNameLength = 4096
	maxACLEntries = 10_000
	maxCount      = 1_000_000_000
	maxMultiOps   = 10_000
)

// Workload is a validated workload description.
type Workload struct {
	Name        string
	Description string

	source     string // file name, for errors
	data       []byte
	trees      []*treeSpec
	groups     []*groupSpec
	phases     []*phaseSpec
	thresholds []threshold

	continueOnError bool   // refused and lost requests are counted, and clients reconnect
	overrides       string // describes the flags that have changed the workload, for errors
}

// treeSpec describes one subtree.
type treeSpec struct {
	index      int
	name       string
	fanout     []int // children per node at each level; empty for a single node
	nameLength int
	size       sizes
	aclEntries int
	watched    bool // some operation sets a watch in this subtree
	persistent bool // some operation sets a persistent watch that is not recursive
}

// groupSpec describes clients that behave alike.
type groupSpec struct {
	index   int
	name    string
	count   int
	timeout time.Duration // 0 means the Config's
}

// phaseSpec describes activities that run concurrently.
type phaseSpec struct {
	name       string
	measured   bool
	duration   time.Duration // 0 means until the activities are complete
	activities []*activitySpec
}

// activitySpec describes what one group does in one phase.
type activitySpec struct {
	group            *groupSpec
	ops              []*opSpec
	weight           int                // sum of the weights of a mix; 0 for steps
	perRound         [kindCount]float64 // sums of the counts or weights
	repeat           int                // rounds per client; 0 means until the phase's duration is over
	window           int
	fixedWindow      bool    // the file specifies the window
	rateFrom, rateTo float64 // operations per second of the whole group; both 0 for a closed loop
	rampUp           time.Duration
	lockstep         bool
	connect          bool // opening the sessions is part of the phase
}

// opSpec describes one operation.
type opSpec struct {
	kind      kind
	tree      *treeSpec
	pick      string
	count     int
	weight    int
	size      sizes
	mode      wire.CreateKind
	watch     bool
	recursive bool
	parts     []*opSpec // of a multi
	reactions []*opSpec // to an event of this operation's watch
}

// kind is a type of operation, or of latency in a result.
type kind uint8

const (
	opGet kind = iota
	opSet
	opExists
	opList
	opCreate
	opDelete
	opMulti
	opGetACL
	opSetACL
	opSync
	opAddWatch
	opReconnect
	opClose
	opExpire
	// The remaining kinds are measured, but are not operations of a workload file.
	opConnect
	opSetWatches
	opEvent
	kindCount
)

var kindNames = [kindCount]string{
	"get", "set", "exists", "list", "create", "delete", "multi", "get-acl", "set-acl", "sync", "add-watch", "reconnect", "close", "expire",
	"connect", "set-watches", "event",
}

func (k kind) String() string { return kindNames[k] }

// endsConnection reports whether the operation requires that the client has no outstanding requests.
func (k kind) endsConnection() bool { return k == opReconnect || k == opClose || k == opExpire }

// Names returns the names of the bundled workloads in alphabetical order.
func Names() []string {
	entries, _ := bundled.ReadDir("bundled") // the directory is embedded
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), ".yaml"))
	}
	slices.Sort(names)
	return names
}

// Load returns the bundled workload with the given name, or else reads a file. Use ./NAME for a file with a bundled workload's name.
func Load(nameOrFile string) (*Workload, error) {
	return Read(context.Background(), nameOrFile, os.Stdin)
}

// Read is like Load, but can be interrupted and reads the file "-" from stdin.
func Read(ctx context.Context, nameOrFile string, stdin io.Reader) (*Workload, error) {
	if slices.Contains(Names(), nameOrFile) {
		data, err := bundled.ReadFile("bundled/" + nameOrFile + ".yaml")
		if err != nil {
			return nil, err
		}
		return parse(nameOrFile, data, 1)
	}
	if _, err := os.Stat(nameOrFile); nameOrFile != "-" && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("workload %q is neither a file nor a bundled workload (%s)", nameOrFile, strings.Join(Names(), ", "))
	}
	data, err := userfile.Source{Name: nameOrFile, Stdin: stdin}.ReadAll(ctx, maxFileBytes)
	if err != nil {
		return nil, fmt.Errorf("read the workload: %w", err)
	}
	if nameOrFile == "-" {
		nameOrFile = "stdin"
	}
	return parse(nameOrFile, data, 1)
}

// Text returns the YAML that the workload was read from.
func (w *Workload) Text() []byte { return w.data }

// Scaled returns the workload with its numbers of clients, leaves and repetitions, its rates and its durations multiplied by factor.
// No number drops below 1.
func (w *Workload) Scaled(factor float64) (*Workload, error) {
	if !(factor >= 1e-6 && factor <= 1000) {
		return nil, fmt.Errorf("invalid scale %v: must be 0.000001 to 1000", factor)
	}
	return parse(w.source, w.data, factor)
}

// noteOverride records that the workload differs from its file, whose description may state the original numbers.
func (w *Workload) noteOverride(text string) {
	w.overrides += " (" + text + ")"
	w.Description = strings.TrimSpace(w.Description + " (" + text + ")")
}

// Validate returns an error if the workload is too large for this process or for the protocol, or if a threshold cannot apply.
// Reading a workload does not check this, because it depends on [Workload.Scaled] and [Workload.With].
func (w *Workload) Validate() error {
	return errors.Join(w.fits(memoryLimit()), w.validateThresholds())
}

// Summary returns the size of the workload in one line.
func (w *Workload) Summary() string {
	return fmt.Sprintf("clients: %d, nodes: %d, phases: %d, thresholds: %d", w.clients(), w.nodes(), len(w.phases), len(w.thresholds))
}

// HasThresholds reports whether the workload has thresholds.
func (w *Workload) HasThresholds() bool { return len(w.thresholds) > 0 }

func (w *Workload) clients() (n int) {
	for _, g := range w.groups {
		n += g.count
	}
	return n
}

func (w *Workload) nodes() (n int) {
	for _, t := range w.trees {
		n += t.nodes()
	}
	return n
}

// nodes returns the number of nodes in the subtree, or some number above maxNodes if there are more than that.
func (t *treeSpec) nodes() int {
	total, level := 1.0, 1.0
	for _, children := range t.fanout {
		level *= float64(children)
		total += level
	}
	return int(math.Min(total, maxNodes+1))
}

// defaultName derives a workload's name from its file name.
func defaultName(source string) string {
	if name := strings.TrimSuffix(filepath.Base(source), filepath.Ext(source)); namePattern.MatchString(name) {
		return name
	}
	return "workload"
}
