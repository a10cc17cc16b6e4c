package chaos

import (
	"fmt"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) {
	if config := os.Getenv(contenderVariable); config != "" {
		if err := runContender(config); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if len(os.Args) > 2 && os.Args[1] == "serve" {
		os.Exit(serveWithFaults(os.Args[2]))
	}
	servertest.Main(m)
}

// strict reports whether the target is Troupe, which also keeps promises that ZooKeeper does not. In ZooKeeper, a read after a sync through
// the leader can be stale, and a write of an earlier connection can take effect after a reconnect to another member.
func strict() bool { return *targetFlag == "troupe" }

// target returns the server that the flags select, or skips the test.
func target(t *testing.T, jvmOptions ...string) *servertest.Program {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: ensembles of real servers are left out")
	}
	if *targetFlag == "zookeeper" {
		return servertest.ZooKeeper(t, jvmOptions...)
	}
	if !strict() {
		t.Fatalf("invalid -target %q: use troupe or zookeeper", *targetFlag)
	}
	return servertest.TroupeAt(troupeBinary(t))
}

func troupeBinary(t *testing.T) string {
	t.Helper()
	if *binaryFlag != "" {
		return *binaryFlag
	}
	return servertest.Binary(t)
}
