package troupe

import (
	"os"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

func TestMain(m *testing.M) { cmdtest.Main(m, plain.Run) }

// plain is the program without custom stages.
var (
	plain      = Program{Manual: os.DirFS("../../troupe/manual")}
	testManual = manual{plain.Manual}
)
