package servertest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

// Program is a server that runs as a process.
type Program struct {
	binary   string // empty for ZooKeeper
	command  func(m *Member) ([]string, error)
	keys     map[string]string // override defaultKeys
	stopCode int               // the exit code after SIGTERM
	env      []string          // further variables for the server and its commands
	now      func() time.Time  // the clock of the processes; nil is the real one
}

// Troupe returns the server of this source tree.
func Troupe(t testing.TB) *Program {
	t.Helper()
	return TroupeAt(Binary(t))
}

// TroupeAt returns the server in another binary, such as a release or a custom build.
func TroupeAt(binary string) *Program {
	return &Program{
		binary: binary,
		command: func(m *Member) ([]string, error) {
			config := filepath.Join(m.HostDir(), "zoo.cfg")
			return append([]string{binary, "serve", config, "--log-level", "info", "--log-format", "json"}, m.Flags...), nil
		},
	}
}

// Binary returns the path of the troupe binary of this source tree. The file is in Go's build cache, so the test must not change it.
func Binary(t testing.TB) string {
	t.Helper()
	path, err := buildBinary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var buildBinary = sync.OnceValues(func() (string, error) { return testinput.Build("github.com/troupekeeper/troupe/cmd/troupe") })

// ZooKeeper returns Debian's ZooKeeper, and skips the test if that is not installed. If a flag asks for it, as -target zookeeper and
// -run Procedures/zookeeper do, the test fails instead. The options override the JVM's defaults.
func ZooKeeper(t testing.TB, jvmOptions ...string) *Program {
	t.Helper()
	const (
		jar     = "/usr/share/java/zookeeper.jar"
		logJars = "/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar"
		logging = "log4j.rootLogger=INFO, CONSOLE\nlog4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender\n" +
			"log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout\n" +
			"log4j.appender.CONSOLE.layout.ConversionPattern=%d{ISO8601} %-5p %c: %m%n\n"
	)
	testinput.Uncached()
	java, err := exec.LookPath("java")
	if err == nil {
		_, err = os.Stat(jar)
	}
	if err != nil {
		end := t.Skipf
		flag.Visit(func(f *flag.Flag) {
			if (f.Name == "target" || f.Name == "test.run") && strings.Contains(f.Value.String(), "zookeeper") {
				end = t.Fatalf
			}
		})
		end("ZooKeeper is not installed (apt-get install zookeeper default-jre-headless): %v", err)
	}
	return &Program{
		keys:     map[string]string{"admin.enableServer": "false"}, // its admin server needs more jars
		stopCode: 128 + 15,
		command: func(m *Member) ([]string, error) {
			// The class path is the same for all members, so that they can share an archive of classes.
			logConfig := filepath.Join(m.Dir(), "log4j.properties")
			return slices.Concat([]string{java, "-Xmx512m"}, jvmOptions, []string{
				"-Dzookeeper.jmx.log4j.disable=true", "-Dlog4j.configuration=file:" + logConfig, "-cp", jar + ":" + logJars,
				"org.apache.zookeeper.server.quorum.QuorumPeerMain", m.ConfigFile(),
			}), os.WriteFile(logConfig, []byte(logging), 0o644)
		},
	}
}
