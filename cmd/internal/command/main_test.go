package command

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/help"
)

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run all cases of the slow tests, not a sample")

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == codecBuildName {
		os.Exit(codecBuild.Run(os.Args[1:]))
	}
	cmdtest.Main(m, plain.Run)
}

// plain is the program without custom stages.
var (
	plain      = Program{Manual: os.DirFS("../../troupe/manual"), Alerts: "groups: []\n"}
	testManual = help.Manual{Files: plain.Manual}
)
