package words

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/memory"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
)

// askPatience is how long a command waits for an actor's answer. An operator gets an error then, and the server isn't
// held up: commands stand outside of the pipeline.
const askPatience = 2 * time.Second

// notServing is the sentence by which clients and tools recognise a server that waits, for example for a quorum.
const notServing = "This ZooKeeper instance is not currently serving requests"

var errNotServing = errors.New(notServing)

// Environment is what commands and metrics see of the server, which fills it in. Everything in it may be read from any
// goroutine.
type Environment struct {
	Config        *config.Config
	Build         Build
	Runtime       *engine.Runtime
	View          func() *actors.View                     // nil while nothing is served
	Sizes         func() (snapshots, logs int64)          // bytes on disk
	DiskFree      func() (int64, error)                   // bytes where the transaction log lies
	MemoryLimit   func() memory.Limit                     // of the tree; may be nil
	LastSnap      func() (messages.Zxid, time.Time, bool) // see persistence.Store.LastSnapshot
	ClientAddress func() string                           // host:port
	SecureAddress func() string                           // the same for the port for TLS, "": there is none; may be nil
	Handshakes    func() int64                            // of TLS with clients, at the moment; may be nil
	Auth          *auth.Registry                          // knows who operators are
	Uptime        func() time.Duration
	Zone          *time.Location // of the times that people read

	// Manual has its pages in Markdown, as monitoring.md; nil: the program has none.
	Manual fs.FS

	// Audit notes what operators change; nil: there is no audit log.
	Audit *stages.AuditTrail

	// Features holds the routes, metrics and findings of the server's features. It is for the server's own use.
	Features feature.Set

	// Members asks this server and the others of its ensemble.
	Members *members.Calls
	// Clients tells who uses the ensemble.
	Clients *clients.Service
	// Backups makes backups of the ensemble.
	Backups *backup.Service
	// BackupKeys holds the keys of backup.keyFile, or is nil if that is not set.
	BackupKeys *encryption.Keys
	// Restores restores them.
	Restores *restore.Service

	// For those who look after the server.
	Certificates   *tlsconfig.Uses                // of all of its ports
	SnapshotFree   func() (int64, error)          // bytes where snapshots lie; nil: they lie beside the log
	RecentLog      func() []byte                  // the latest lines of the log; nil: they aren't kept
	RecentWarnings func() []byte                  // log lines in JSON that include the latest warnings; nil if none are kept
	LastBackup     func() (at time.Time, ok bool) // the last good one, ok false: there is none yet; nil: none are configured
	BackupFailures func() int64                   // how many scheduled ones have failed; nil as LastBackup

	// Reclaimable is backup.Schedule.Reclaimable, or nil if no backups are configured.
	Reclaimable func(snapshots bool) (bytes int64, known bool)
	// ExpectedVoters returns how many voters the ensemble should have, or 0 if that is unknown. It may be nil.
	ExpectedVoters func() int

	// Keeper reports whether ClickHouse Keeper's extensions are enabled. It may be nil.
	Keeper *stage.Keeper
	// KeeperFlags is stage.Options.KeeperFlags. It must be set if Keeper is enabled.
	KeeperFlags func() []byte

	// Stages are the custom and built-in stages that are enabled on this server, in the configured order.
	Stages []custom.Active
	// StageHolds returns the longest delays of writes by the stages of this member and of its leader. It may be nil.
	StageHolds func() []timeline.Hold
	// StageDifferences is status.Collector.StageDifferences. It may be nil.
	StageDifferences func() (all, leaderLacks int64)

	// Restart lets this server stop in good order and its process go on as the program that lies in its place now. It returns at once;
	// nil: the server is a part of another program.
	Restart func() error
	// CheckRestart returns an error if the binary that Restart would execute rejects this server's arguments or configuration. It may be
	// nil.
	CheckRestart func(context.Context) error
	// RecoveryUs is when a recovery last told how far it is, monotonic microseconds; 0: none is under way. It may be nil.
	RecoveryUs func() int64
	// Store has what this server keeps on the disk FS.
	Store *persistence.Store
	FS    disk.FS
	// Connect opens a session with this server for somebody with these identities, whose address is an IP; see package loopback.
	Connect func(ctx context.Context, address string, ids []messages.Identity) (*client.Client, error)
	// ConnectWatcher is Connect for who sets watches, of which onEvent hears.
	ConnectWatcher func(ctx context.Context, address string, ids []messages.Identity, onEvent func(client.Event)) (*client.Client, error)

	// Of a member of an ensemble; nil on a server that runs alone.
	Board      *cluster.StatusBoard
	MoveLeader func(ctx context.Context, to messages.ServerID) error // returns when that server leads, or can't
	Recovery   *recovery.Service                                     // after the loss of a majority
	// TakeOver ends the following of a ZooKeeper ensemble on this server; nil: it runs alone and follows none.
	TakeOver func(zookeeper.TakeOver)

	traceMask atomic.Int64 // what differs from traceMaskDefault
	observers observerCounts
}

// Build says which program answers.
type Build struct {
	Version   string // of Troupe
	ZooKeeper string // whose protocol and commands it speaks
	Commit    string // "" if unknown
	Text      string // all of this, ZooKeeper's version first, as tools expect it
	Module    string // the main module of a custom build, with its version; "" for troupe itself
}

// ask puts a question to an actor and waits for the answer. Only commands may do that: they are the outer edge.
func ask[T any](env *Environment, to *actor.PID, question any) (*T, error) {
	answer, err := env.Runtime.System.Root.RequestFuture(to, question, askPatience).Result()
	if err != nil {
		return nil, fmt.Errorf("%s did not reply within %v: %w", to.Id, askPatience, err)
	}
	typed, ok := answer.(*T)
	if !ok {
		return nil, fmt.Errorf("unexpected reply from %s: %T", to.Id, answer)
	}
	return typed, nil
}

// Watches asks final who watches what; list false asks for the numbers alone.
func (env *Environment) Watches(list bool) (*messages.WatchReport, error) {
	v := env.View()
	if v == nil {
		return nil, errNotServing
	}
	return ask[messages.WatchReport](env, v.Final, &messages.WatchQuery{List: list})
}

// TreeFacts are the numbers about the tree, all of one moment.
type TreeFacts struct {
	Zxid                        messages.Zxid
	Nodes, Ephemerals, Sessions int64
	Bytes                       int64
	Memory                      int64        // see tree.Tree.MemorySize
	Limit                       memory.Limit // the limit that applies to Memory
}

// Tree reads the numbers about the tree; all are 0 while nothing is served.
func (env *Environment) Tree() (f TreeFacts) {
	v := env.View()
	if v == nil {
		return f
	}
	v.Tree.Read(func(t *tree.Tree) {
		f = TreeFacts{
			Zxid: t.LastZxid(), Nodes: int64(t.NodeCount()), Ephemerals: int64(t.EphemeralCount()),
			Sessions: int64(t.SessionCount()), Bytes: t.DataSize(), Memory: t.MemorySize(),
		}
	})
	if env.MemoryLimit != nil {
		f.Limit = env.MemoryLimit()
	}
	return f
}

// RootACL is that of the node /, false while nothing is served.
func (env *Environment) RootACL() (acl []messages.ACL, ok bool) {
	v := env.View()
	if v == nil {
		return nil, false
	}
	if env.Config.Access.SkipACL {
		return messages.WorldACL(messages.PermAll), true
	}
	v.Tree.Read(func(t *tree.Tree) {
		root, _ := t.LookupString(messages.RootPath)
		acl = root.ACL()
	})
	if len(acl) == 0 {
		acl = messages.WorldACL(messages.PermAll)
	}
	return acl, true
}

// clientPort is the port that is really listened on, also when the configuration leaves the choice to the system.
func (env *Environment) clientPort() int {
	if env.Config.Client.Port < 0 {
		return noPort
	}
	return portOf(env.ClientAddress())
}

// noPort stands for a port that isn't open.
const noPort = -1

// securePort is that for TLS alone.
func (env *Environment) securePort() int {
	if env.SecureAddress == nil {
		return noPort
	}
	return portOf(env.SecureAddress())
}

// TLSHandshakes is how many handshakes with clients have begun and not ended.
func (env *Environment) TLSHandshakes() int64 {
	if env.Handshakes == nil {
		return 0
	}
	return env.Handshakes()
}

func portOf(address string) int {
	if _, port, err := net.SplitHostPort(address); err == nil {
		if n, err := strconv.Atoi(port); err == nil {
			return n
		}
	}
	return noPort
}

// wallOf turns a monotonic time in milliseconds, as the session tracker counts it, into the time of day.
func (env *Environment) wallOf(monoMs int64) time.Time {
	clock := env.Runtime.Clock
	return time.UnixMilli(clock.WallMs() + monoMs - clock.MonoUs()/1000)
}

// javaDate prints a time as Java's Date does, which is the form that tools know from dump.
func javaDate(t time.Time) string { return t.Format("Mon Jan 02 15:04:05 MST 2006") }

// decimal is a number that always shows a decimal point, as Java prints a double: tools tell by it what is a mean.
// It is rounded to four places.
type decimal float64

func (d decimal) String() string {
	text := strconv.FormatFloat(math.Round(float64(d)*1e4)/1e4, 'f', -1, 64)
	if strings.Contains(text, ".") {
		return text
	}
	return text + ".0"
}

// MarshalJSON implements json.Marshaler.
func (d decimal) MarshalJSON() ([]byte, error) { return []byte(d.String()), nil }

// latencies are those of all requests in milliseconds.
type latencies struct {
	min, max int64
	avg      decimal
}

func (env *Environment) latencies() latencies {
	v := env.Runtime.Metrics.Latency.Values()
	return latencies{min: v.Min / 1000, max: v.Max / 1000, avg: decimal(v.Avg / 1000)}
}
