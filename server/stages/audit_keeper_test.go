package stages_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

func TestAuditOfKeeperWrites(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit.log")
	options := stagetest.Options{KeeperCompatible: true, Settings: map[string]string{"file": file, "rate": "1000"}}
	c := stagetest.New(t, options, stages.Audit(), stages.RateLimit()).Connect()
	for _, path := range []string{"/a", "/a", "/a/b", "/none/c"} {
		r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}
		c.Do(messages.OpCreateIfNotExists, r.Append(nil, messages.OpCreateIfNotExists))
	}
	c.Do(messages.OpTryRemove, (&jute.PathVersion{Path: "/a", Version: -1}).Append(nil))
	c.Do(messages.OpRemoveRecursive, (&jute.RemoveRecursiveRequest{Path: "/a", Limit: 1}).Append(nil))
	c.Do(messages.OpRemoveRecursive, (&jute.RemoveRecursiveRequest{Path: "/a", Limit: 2}).Append(nil))

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range regexp.MustCompile(`operation=(\w+)\tznode=(\S+).*result=(\w+)`).FindAllStringSubmatch(string(text), -1) {
		got = append(got, m[1]+" "+m[2]+" "+m[3])
	}
	want := []string{
		"create /a success", "create /a/b success", "create /none/c failure", "delete /a failure", "delete /a/b success", "delete /a success",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the audit log has %q, want %q", got, want)
	}
}
