package slowtest

import (
	"flag"
	"strings"
	"testing"
)

// Mark skips a test unless the build tag "full" is set, or the flag -run, or one of the package's own flags such as -long.
func Mark(t testing.TB) {
	t.Helper()
	selected := full
	flag.Visit(func(f *flag.Flag) {
		selected = selected || f.Name == "test.run" || !strings.HasPrefix(f.Name, "test.")
	})
	if !selected {
		t.Skip("slow test: pass -tags full, or select it with -run")
	}
}
