package troupe

import (
	"os"
	"testing"
)

// asMember is the environment variable that makes the test binary behave as troupe.
const asMember = "ENSEMBLE_TEST_MEMBER"

func TestMain(m *testing.M) {
	if os.Getenv(asMember) != "" {
		os.Exit(plain.Run(os.Args[1:]))
	}
	os.Exit(m.Run())
}

// plain is the program without custom stages.
var (
	plain      = Program{Manual: os.DirFS("../../troupe/manual")}
	testManual = manual{plain.Manual}
)
