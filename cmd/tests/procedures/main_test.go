//go:build linux

package procedures

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	longFlag     = flag.Bool("long", false, "run the procedures")
	binaryFlag   = flag.String("binary", "", "absolute path of the troupe binary; empty: build it from this source tree")
	releasedFlag = flag.String("released", "", "absolute path of the binary of the last release")
	weedFlag     = flag.String("weed", "", "absolute path of the SeaweedFS binary, which the tests of backups in a bucket need")
)

var profileFlag servertest.Profile

func init() {
	flag.Var(&profileFlag, "profile", "configuration for TestProcedures: plain, or production for the output of troupe init")
}

func TestMain(m *testing.M) { servertest.Main(m) }

// target is a server on which the procedures run.
type target struct {
	program *servertest.Program
	binary  string // runs the operator commands; empty for ZooKeeper
	profile servertest.Profile
}

func (t target) isZooKeeper() bool { return t.binary == "" }

func TestProcedures(t *testing.T) {
	if !*longFlag {
		t.Skip("starts hundreds of processes: pass -long")
	}
	t.Run("troupe", func(t *testing.T) {
		binary := *binaryFlag
		if binary == "" {
			binary = servertest.Binary(t)
		}
		runAll(t, target{servertest.TroupeAt(binary), binary, profileFlag})
	})
	if profileFlag == servertest.Plain {
		t.Run("zookeeper", func(t *testing.T) { runAll(t, target{program: quickZooKeeper(t)}) })
	}
}

func runAll(t *testing.T, on target) {
	rows := procedures
	if on.profile == servertest.Production {
		rows = slices.Concat(runbooks, procedures)
	}
	for _, p := range rows {
		if !p.rollsBack || on.isZooKeeper() {
			t.Run(p.name, func(t *testing.T) { p.run(t, on, on.program) })
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			if *releasedFlag == "" {
				t.Skip("needs the binary of the last release: pass -released")
			}
			p.run(t, on, servertest.TroupeAt(*releasedFlag))
		})
	}
}

func (p procedure) run(t *testing.T, on target, earlier *servertest.Program) {
	if on.profile == servertest.Production && p.plainOnly != "" {
		t.Skip("only for the plain profile:", p.plainOnly)
	}
	t.Parallel()
	o := newOperator(t, on, earlier, p)
	if !p.stopped {
		o.start(o.listed...)
		o.check()
	}
	p.steps(o)
	serves := p.differs == nil || on.isZooKeeper() || (o.production() && p.joinServes)
	if !serves {
		o.resolve(p.differs)
	}
	if p.zooKeeperLosesData && on.isZooKeeper() {
		return
	}
	o.check()
	o.checkRoles()
	if o.killMinority() {
		o.check()
	}
}

// quickZooKeeper returns ZooKeeper with options for short runs, in which the start of the JVM takes most of the CPU time. The run of one
// member creates an archive of the classes, which all later runs share.
func quickZooKeeper(t *testing.T) *servertest.Program {
	archive := filepath.Join(t.TempDir(), "classes.jsa")
	with := func(options ...string) *servertest.Program {
		return servertest.ZooKeeper(t, append(options, "-XX:+IgnoreUnrecognizedVMOptions", "-Xmx64m", "-XX:+UseSerialGC", "-XX:-UsePerfData",
			"-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=10",
			"-Dzookeeper.forceSync=no", // a follower that is stopped does not wait for its log
		)...)
	}
	e := servertest.New(t, servertest.Options{Voters: 2, Program: with()})
	e.Members[0].Program = with("-XX:ArchiveClassesAtExit=" + archive)
	e.StartAll().Members[0].Connect().Abandon()
	e.StopAll()
	return with("-XX:SharedArchiveFile=" + archive)
}
