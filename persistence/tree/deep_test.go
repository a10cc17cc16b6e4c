package tree

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestDeepLookupIgnoresOutdatedHints(t *testing.T) {
	d := newTestTree(t)
	for i := 1; i <= deepPath; i++ {
		d.create(strings.Repeat("/level", i), "")
	}
	base := strings.Repeat("/level", deepPath)
	d.create(base+"/a", "")
	d.create(base+"/a/leaf", "first")
	d.data(base+"/a/leaf", "first")
	d.remove(base + "/a/leaf")
	d.remove(base + "/a")
	d.create(base+"/b", "") // reuses the slot of a
	d.create(base+"/b/leaf", "other")
	for _, path := range []string{"/a/leaf", "/b/", "//b", "/b//leaf"} {
		if _, ok := d.LookupString(base + path); ok {
			t.Errorf("found %s", path)
		}
	}
	d.create(base+"/a", "")
	d.create(base+"/a/leaf", "second")
	d.data(base+"/a/leaf", "second")
	d.data(base+"/b/leaf", "other")
}

func TestHugeMultiLeavesNoMemoryForLaterOnesToClear(t *testing.T) {
	d := newTestTree(t)
	var huge messages.MultiTxn
	for i := range 4 * maxReusedStates {
		huge.Ops = append(huge.Ops, messages.MultiOp{Op: messages.OpCreate, Body: d.createTxn(fmt.Sprintf("/n%d", i), "")})
	}
	d.do(0, &huge)
	if d.check.index != nil || d.check.states != nil {
		t.Errorf("the check keeps memory for %d paths", cap(d.check.states))
	}
}
