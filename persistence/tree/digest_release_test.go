package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Members of different releases compare their digests, and a member whose digest differs stops serving.
func TestDigestEqualsThatOfTheRelease(t *testing.T) {
	d := newTestTree(t)
	d.create("/a", "one")
	d.create("/a/b", "")
	d.set("/a", "two")
	amy := messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: messages.SchemeDigest, ID: "amy:secret"}}
	d.do(0, &messages.SetACLTxn{Path: "/a/b", ACL: append(messages.WorldACL(messages.PermAdmin), amy), Version: 1})
	if want := uint64(0x8680511748be675f); d.digest != want {
		t.Errorf("the digest is %#x, want %#x", d.digest, want)
	}
}
