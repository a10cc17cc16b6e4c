package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// A Finder and the writer agree with LookupString, whichever path they have looked up before.
func TestFinderAgreesWithLookup(t *testing.T) {
	tr := New()
	paths := []string{
		"", "/", "//", "zookeeper", messages.SystemPath, messages.SystemPath + "/", "/" + messages.SystemPath, messages.QuotaPath,
		messages.ConfigPath, messages.ConfigPath + "/x", messages.SystemPath + "//quota", messages.SystemPath + "x/quota", "/missing/quota",
	}
	for _, path := range []string{"/a", "/a/b", "/a/b/c", "/a/b/c/d", "/a/b/c/d/e", "/a/bb", "/a/bb/c", "/a/bb/c/d"} {
		h := messages.TxnHeader{Zxid: tr.LastZxid() + 1}
		if err := tr.Apply(&h, &messages.CreateTxn{Path: path}, &Result{}); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path, path+"/", path+"//c", path+"/missing/c")
	}
	for _, first := range paths {
		for _, second := range paths {
			var f Finder
			for _, path := range []string{first, second} {
				want, exists := tr.LookupString(path)
				if got, ok := f.Lookup(tr, path, 0); got != want || ok != exists {
					t.Errorf("%q after %q: found %v, want %v", path, first, ok, exists)
				}
				if got, slot := tr.seek(path), tr.find(path); got != slot {
					t.Errorf("%q after %q: the writer finds slot %d, want %d", path, first, got, slot)
				}
			}
		}
	}
}
