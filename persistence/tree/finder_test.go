package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// A Finder agrees with LookupString, whichever path it has looked up before.
func TestFinderAgreesWithLookup(t *testing.T) {
	tr := New()
	paths := []string{
		"", "/", "//", "zookeeper", messages.SystemPath, messages.SystemPath + "/", "/" + messages.SystemPath, messages.QuotaPath,
		messages.ConfigPath, messages.ConfigPath + "/x", messages.SystemPath + "//quota", messages.SystemPath + "x/quota", "/missing/quota",
	}
	for _, first := range paths {
		for _, second := range paths {
			var f Finder
			for _, path := range []string{first, second} {
				want, exists := tr.LookupString(path)
				if got, ok := f.Lookup(tr, path, 0); got != want || ok != exists {
					t.Errorf("%q after %q: found %v, want %v", path, first, ok, exists)
				}
			}
		}
	}
}
