//go:build full

package commands

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// FuzzArguments checks that the option parser invents no arguments, that ACLs and quotas read back, and that a size is within its range.
func FuzzArguments(f *testing.F) {
	for _, text := range []string{
		"-sw -o=json /a -- -x", "-v -1 /a -h", "x509:CN=a,O=b:cdr, world:anyone:", "count=5,bytes=-1=;byteHardLimit=7",
		"+10k", "1.5 KiB", "1.8 GiB",
	} {
		f.Add(text)
	}
	all := All()
	f.Fuzz(func(t *testing.T, text string) {
		words := strings.Fields(text)
		for _, c := range all {
			a, err := c.Parse(Words(words))
			if err == nil && slices.ContainsFunc(a.rest, func(word string) bool { return !slices.Contains(words, word) }) {
				t.Errorf("%s %s has the arguments %q", c.Name, text, a.rest)
			}
		}
		list, _ := parseACL(text)
		for _, entry := range list {
			if again, err := parseACL(entry.String()); err != nil || !slices.Equal(again, []messages.ACL{entry}) {
				t.Errorf("%q is read back as %q, %v", entry, again, err)
			}
		}
		q, _ := parseQuota(text)
		if again, err := parseQuota(q.limits()); err != nil || again != q {
			t.Errorf("%q is read back as %+v, %v", q.limits(), again, err)
		}
		if _, n, low, high, err := parseSize(text); err == nil && (n < 0 || low > n || high < n) {
			t.Errorf("%q is %d bytes, in the range %d to %d", text, n, low, high)
		}
	})
}
