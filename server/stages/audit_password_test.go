package stages_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

// The scheme auth turns a password without a user name into such an entry.
func TestAuditHidesAPasswordInAnACL(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "audit.log")
	c := stagetest.New(t, stagetest.Options{Settings: map[string]string{"file": file}}, stages.Audit()).Connect()
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeDigest, ID: digest.ID("hunter2")}}}
	c.Do(messages.OpSetACL, (&jute.SetACLRequest{Path: "/", ACL: acl, Version: -1}).Append(nil))
	text, err := os.ReadFile(file)
	if err != nil || strings.Contains(string(text), "hunter2") || !strings.Contains(string(text), "acl=digest:(no user name):cdrwa") {
		t.Errorf("the audit log has %q, %v", text, err)
	}
}
