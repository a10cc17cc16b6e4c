package restore

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestChangeShowsOnlyDifferences(t *testing.T) {
	open := messages.WorldACL(messages.PermAll)
	private := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeDigest, ID: "ann:HASH"}}}
	long := strings.Repeat("x", 5000)
	var d Details
	d.Change("/same", Content{Data: []byte("a"), ACL: open}, Content{Data: []byte("a"), ACL: open})
	d.Change("/acl", Content{ACL: open}, Content{ACL: private})
	d.Change("/null", Content{}, Content{Data: []byte{}})
	d.Change("/long", Content{Data: []byte(long + "new" + long)}, Content{Data: []byte(long)})
	if d.MetadataOnly != 1 || len(d.Changed) != 3 {
		t.Fatalf("%+v", d)
	}
	if s := d.Changed[0].Restored; s.ACL != "digest:ann:x:cdrwa" || s.Value != nil {
		t.Errorf("ACL: %+v", s)
	}
	if n := d.Changed[1]; n.Current.Value.Data != nil || n.Restored.Value.Data == nil || n.Current.ACL != "" {
		t.Errorf("null: %+v, %+v", n.Current, n.Restored)
	}
	if v := d.Changed[2].Current.Value; !bytes.Contains(v.Data, []byte("new")) || v.Size != 10003 {
		t.Errorf("long: %+v", v)
	}
}

func TestSizeIsBounded(t *testing.T) {
	var d Details
	path, value := strings.Repeat("/long", 1000), make([]byte, 10_000)
	for range 1000 {
		d.Add(path, value)
		d.Delete(path, value)
		d.Change(path, Content{Data: value}, Content{})
	}
	if text, err := json.Marshal(d); err != nil || len(text) > 300_000 || len(d.Changed) != maxNodes {
		t.Errorf("%d bytes, %d changed nodes: %v", len(text), len(d.Changed), err)
	}
}
