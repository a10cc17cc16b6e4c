package troupe

import (
	"flag"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run all cases of TestFullOutput and TestSuggestedCommandsResolve, not a sample")

func TestMain(m *testing.M) { cmdtest.Main(m, plain.Run) }

// plain is the program without custom stages.
var (
	plain      = Program{Manual: os.DirFS("../../troupe/manual"), Alerts: "groups: []\n"}
	testManual = manual{plain.Manual}
)
