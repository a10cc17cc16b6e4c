//go:build unix

package bench

import (
	"context"
	"io"
	"time"

	"github.com/troupekeeper/troupe/bench/baseline"
	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/grow"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/usage"
	"github.com/troupekeeper/troupe/bench/wire"
)

// The names in this file are kept for compatibility with programs outside this repository.

// Aliases for types that are defined in subpackages.
type (
	// Deprecated: use failover.Break.
	Break = failover.Break
	// Deprecated: use compare.Config.
	CompareConfig = compare.Config
	// Deprecated: use compare.Row.
	ComparedRow = compare.Row
	// Deprecated: use compare.Table.
	ComparedTable = compare.Table
	// Deprecated: use compare.Comparison.
	Comparison = compare.Comparison
	// Deprecated: use load.Config.
	Config = load.Config
	// Deprecated: use wire.CreateKind.
	CreateKind = wire.CreateKind
	// Deprecated: use keyspace.Distribution.
	Distribution = keyspace.Distribution
	// Deprecated: use baseline.EchoServer.
	EchoServer = baseline.EchoServer
	// Deprecated: use failover.Report.
	FailOver = failover.Report
	// Deprecated: use figure.Figure.
	Figure = figure.Figure
	// Deprecated: use grow.Config.
	GrowConfig = grow.Config
	// Deprecated: use grow.Curve.
	GrowCurve = grow.Curve
	// Deprecated: use grow.Point.
	GrowPoint = grow.Point
	// Deprecated: use grow.Growth.
	Growth = grow.Growth
	// Deprecated: use load.Interval.
	Interval = load.Interval
	// Deprecated: use keyspace.Keyspace.
	Keyspace = keyspace.Keyspace
	// Deprecated: use figure.Latency.
	Latency = figure.Latency
	// Deprecated: use load.Load.
	Load = load.Load
	// Deprecated: use usage.Machine.
	Machine = usage.Machine
	// Deprecated: use usage.MachineInfo.
	MachineInfo = usage.MachineInfo
	// Deprecated: use subject.Member.
	Member = subject.Member
	// Deprecated: use load.Message.
	Message = load.Message
	// Deprecated: use wire.Op.
	Op = wire.Op
	// Deprecated: use failover.Outage.
	Outage = failover.Outage
	// Deprecated: use failover.Times.
	OutageTimes = failover.Times
	// Deprecated: use load.Pacer.
	Pacer = load.Pacer
	// Deprecated: use load.Part.
	Part = load.Part
	// Deprecated: use load.PathWatcher.
	PathWatcher = load.PathWatcher
	// Deprecated: use subject.Process.
	Process = subject.Process
	// Deprecated: use load.Progress.
	Progress = load.Progress
	// Deprecated: use figure.Quantile.
	Quantile = figure.Quantile
	// Deprecated: use load.Quiet.
	Quiet = load.Quiet
	// Deprecated: use keyspace.Random.
	Random = keyspace.Random
	// Deprecated: use load.Result.
	Result = load.Result
	// Deprecated: use compare.Sample.
	Sample = compare.Sample
	// Deprecated: use load.Scenario.
	Scenario = load.Scenario
	// Deprecated: use load.ServerUsage.
	ServerUsage = load.ServerUsage
	// Deprecated: use load.Session.
	Session = load.Session
	// Deprecated: use subject.Subject.
	Subject = subject.Subject
	// Deprecated: use usage.Usage.
	Usage = usage.Usage
	// Deprecated: use load.Window.
	Window = load.Window
)

// Aliases for constants that are defined in subpackages.
const (
	// Deprecated: use compare.BareSubject.
	BareSubject = compare.BareSubject
	// Deprecated: use compare.DiskSubject.
	DiskSubject = compare.DiskSubject
	// Deprecated: use compare.EchoSubject.
	EchoSubject = compare.EchoSubject
	// Deprecated: use subject.EnsembleMax.
	EnsembleMax = subject.EnsembleMax
	// Deprecated: use wire.Ephemeral.
	Ephemeral = wire.Ephemeral
	// Deprecated: use wire.EphemeralSequential.
	EphemeralSequential = wire.EphemeralSequential
	// Deprecated: use keyspace.KeysMax.
	KeysMax = keyspace.KeysMax
	// Deprecated: use scenario.MultiMax.
	MultiMax = scenario.MultiMax
	// Deprecated: use wire.OpBarrier.
	OpBarrier = wire.OpBarrier
	// Deprecated: use wire.OpChildren.
	OpChildren = wire.OpChildren
	// Deprecated: use wire.OpClose.
	OpClose = wire.OpClose
	// Deprecated: use wire.OpConnect.
	OpConnect = wire.OpConnect
	// Deprecated: use wire.OpCreate.
	OpCreate = wire.OpCreate
	// Deprecated: use wire.OpCreateSequential.
	OpCreateSequential = wire.OpCreateSequential
	// Deprecated: use wire.OpDelete.
	OpDelete = wire.OpDelete
	// Deprecated: use wire.OpEcho.
	OpEcho = wire.OpEcho
	// Deprecated: use wire.OpEvent.
	OpEvent = wire.OpEvent
	// Deprecated: use wire.OpExists.
	OpExists = wire.OpExists
	// Deprecated: use wire.OpGet.
	OpGet = wire.OpGet
	// Deprecated: use wire.OpHandOver.
	OpHandOver = wire.OpHandOver
	// Deprecated: use wire.OpLastEvent.
	OpLastEvent = wire.OpLastEvent
	// Deprecated: use wire.OpMulti.
	OpMulti = wire.OpMulti
	// Deprecated: use wire.OpPing.
	OpPing = wire.OpPing
	// Deprecated: use wire.OpRecipe.
	OpRecipe = wire.OpRecipe
	// Deprecated: use wire.OpSet.
	OpSet = wire.OpSet
	// Deprecated: use wire.OpSync.
	OpSync = wire.OpSync
	// Deprecated: use wire.OpTake.
	OpTake = wire.OpTake
	// Deprecated: use wire.OpWatch.
	OpWatch = wire.OpWatch
	// Deprecated: use wire.Persistent.
	Persistent = wire.Persistent
	// Deprecated: use load.RateMax.
	RateMax = load.RateMax
	// Deprecated: use wire.Sequential.
	Sequential = wire.Sequential
	// Deprecated: use load.SessionsMax.
	SessionsMax = load.SessionsMax
	// Deprecated: use load.ThreadsMax.
	ThreadsMax = load.ThreadsMax
	// Deprecated: use keyspace.ValueBytesMax.
	ValueBytesMax = keyspace.ValueBytesMax
	// Deprecated: use load.WindowMax.
	WindowMax = load.WindowMax
)

// Aliases for errors that are defined in subpackages.
var (
	// Deprecated: use subject.ErrNoZooKeeper.
	ErrNoZooKeeper = subject.ErrNoZooKeeper
	// Deprecated: use wire.ErrOtherProtocol.
	ErrOtherProtocol = wire.ErrOtherProtocol
)

// Deprecated: use scenario.Barrier.
func Barrier() load.Scenario { return scenario.Barrier() }

// Deprecated: use scenario.Churn.
func Churn() load.Scenario { return scenario.Churn() }

// Deprecated: use scenario.Clean.
func Clean(ctx context.Context, cfg load.Config) error { return scenario.Clean(ctx, cfg) }

// Deprecated: use compare.Run.
func Compare(ctx context.Context, cfg compare.Config) (*compare.Comparison, error) {
	return compare.Run(ctx, cfg)
}

// Deprecated: use scenario.CreateDelete.
func CreateDelete() load.Scenario { return scenario.CreateDelete() }

// Deprecated: use scenario.CreateDeleteOf.
func CreateDeleteOf(kind wire.CreateKind) load.Scenario { return scenario.CreateDeleteOf(kind) }

// Deprecated: use compare.DefaultConfig.
func DefaultCompareConfig() compare.Config { return compare.DefaultConfig() }

// Deprecated: use load.DefaultConfig.
func DefaultConfig() load.Config { return load.DefaultConfig() }

// Deprecated: use grow.DefaultConfig.
func DefaultGrowConfig() grow.Config { return grow.DefaultConfig() }

// Deprecated: use scenario.Echo.
func Echo() load.Scenario { return scenario.Echo() }

// Deprecated: use scenario.Fill.
func Fill() load.Scenario { return scenario.Fill() }

// Deprecated: use subject.FirstRead.
func FirstRead(ctx context.Context, cfg load.Config, key uint32, limit time.Duration) (time.Duration, error) {
	return subject.FirstRead(ctx, cfg, key, limit)
}

// Deprecated: use grow.Run.
func Grow(ctx context.Context, cfg grow.Config) (*grow.Growth, error) { return grow.Run(ctx, cfg) }

// Deprecated: use grow.Curves.
func GrowCurves() []grow.Curve { return grow.Curves() }

// Deprecated: use scenario.Idle.
func Idle() load.Scenario { return scenario.Idle() }

// Deprecated: use subject.InstallZooKeeper.
func InstallZooKeeper(say func(string)) error { return subject.InstallZooKeeper(say) }

// Deprecated: use scenario.List.
func List() load.Scenario { return scenario.List() }

// Deprecated: use scenario.Lock.
func Lock() load.Scenario { return scenario.Lock() }

// Deprecated: use scenario.MakeDirs.
func MakeDirs(cfg load.Config) error { return scenario.MakeDirs(cfg) }

// Deprecated: use scenario.Mixed.
func Mixed(readPercent int) (load.Scenario, error) { return scenario.Mixed(readPercent) }

// Deprecated: use scenario.Multi.
func Multi(sets int) (load.Scenario, error) { return scenario.Multi(sets) }

// Deprecated: use keyspace.NewRandom.
func NewRandom(seed uint64) *keyspace.Random { return keyspace.NewRandom(seed) }

// Deprecated: use load.NewWindow.
func NewWindow(size int, next func(*load.Session)) *load.Window { return load.NewWindow(size, next) }

// Deprecated: use wire.ParseCreateKind.
func ParseCreateKind(name string) (wire.CreateKind, error) { return wire.ParseCreateKind(name) }

// Deprecated: use scenario.Prepare.
func Prepare(ctx context.Context, cfg load.Config) error { return scenario.Prepare(ctx, cfg) }

// Deprecated: use scenario.ProdMix.
func ProdMix() load.Scenario { return scenario.ProdMix() }

// Deprecated: use load.ProgressLine.
func ProgressLine(w io.Writer) (show func(load.Progress), clear func()) { return load.ProgressLine(w) }

// Deprecated: use scenario.Queue.
func Queue() load.Scenario { return scenario.Queue() }

// Deprecated: use scenario.Read.
func Read() load.Scenario { return scenario.Read() }

// Deprecated: use usage.Read.
func ReadUsage(pid int) (usage.Usage, error) { return usage.Read(pid) }

// Deprecated: use scenario.RemoveKeys.
func RemoveKeys(ctx context.Context, cfg load.Config) error { return scenario.RemoveKeys(ctx, cfg) }

// Deprecated: use load.Run.
func Run(ctx context.Context, cfg load.Config, scenario load.Scenario) (*load.Result, error) {
	return load.Run(ctx, cfg, scenario)
}

// Deprecated: use failover.Run.
func RunFailOver(ctx context.Context, cfg load.Config, clients int, threshold time.Duration) (*failover.Report, error) {
	return failover.Run(ctx, cfg, clients, threshold)
}

// Deprecated: use baseline.StartEcho.
func StartEcho() (*baseline.EchoServer, error) { return baseline.StartEcho() }

// Deprecated: use failover.Start.
func StartOutage(cfg load.Config, clients int) (*failover.Outage, error) {
	return failover.Start(cfg, clients)
}

// Deprecated: use subject.StartProcess.
func StartProcess(argv []string, dir string, logPath string) (*subject.Process, error) {
	return subject.StartProcess(argv, dir, logPath)
}

// Deprecated: use scenario.Storm.
func Storm() load.Scenario { return scenario.Storm() }

// Deprecated: use subject.TimeStart.
func TimeStart(
	ctx context.Context, cfg load.Config, key uint32, limit time.Duration, argv []string, dir string, logPath string,
) (*subject.Process, time.Duration, error) {
	return subject.TimeStart(ctx, cfg, key, limit, argv, dir, logPath)
}

// Deprecated: use baseline.TimeSync.
func TimeSync(ctx context.Context, dir string, duration time.Duration) (figure.Latency, error) {
	return baseline.TimeSync(ctx, dir, duration)
}

// Deprecated: use baseline.TimeSyncGrowing.
func TimeSyncGrowing(ctx context.Context, dir string, duration time.Duration) (figure.Latency, error) {
	return baseline.TimeSyncGrowing(ctx, dir, duration)
}

// Deprecated: use subject.Troupe.
func TroupeSubject(program string, arguments ...string) (subject.Subject, error) {
	return subject.Troupe(program, arguments...)
}

// Deprecated: use scenario.Write.
func Write() load.Scenario { return scenario.Write() }

// Deprecated: use load.WriteText.
func WriteText(w io.Writer, results []*load.Result) error { return load.WriteText(w, results) }

// Deprecated: use subject.ZooKeeper.
func ZooKeeperSubject() (subject.Subject, error) { return subject.ZooKeeper() }
