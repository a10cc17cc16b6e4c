package testinput

import (
	"flag"
	"os"
)

// Uncached prevents go test from caching the result of the running test binary. A test must also call it if it skips itself, because
// Go would otherwise repeat the skip after the missing program has been installed. TestMain can call it only after the tests. It has no
// effect on Windows, which cannot remove an open file.
func Uncached() {
	if path := inputLog(); path != "" {
		_ = os.Remove(path) // an earlier call may have removed it
	}
}

// inputLog returns the file in which the test binary lists its inputs. Go caches no result without that file, and names none if it does
// not cache the result in any case.
func inputLog() string {
	if f := flag.Lookup("test.testlogfile"); f != nil {
		return f.Value.String()
	}
	return ""
}
