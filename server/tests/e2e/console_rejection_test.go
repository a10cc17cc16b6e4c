package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// openQuoting starts a server whose stage rejects values that start with "bad", and quotes them in the reason.
func openQuoting(t *testing.T, keys map[string]string) (consolePage, *client.Client) {
	t.Helper()
	spec := custom.Spec{ID: "quote", Place: custom.BeforePrep, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				for _, c := range batch[i].Changes() {
					if strings.HasPrefix(string(c.Data), "bad") {
						batch[i].Reject(messages.ErrNoAuth, "invalid value "+string(c.Data))
					}
				}
			}
			return batch
		}), nil
	}}
	return openConsole(t, keys, spec)
}

func TestEditorShowsTheReason(t *testing.T) {
	t.Parallel()
	p, c := openQuoting(t, map[string]string{"console.write": "true"})
	createWithACL(t, c, "/a", "")
	p.wants("node/set", `{"path":"/a","data":"YmFk","version":0}`, http.StatusForbidden,
		`"error":"setData /a was rejected by stage quote: invalid value bad"`, `"stage":"quote"`, `"code":"NoAuth"`)
}

// TestACLsHideReasons checks that a reason is shown only to callers that may read every node of the rejected request.
func TestACLsHideReasons(t *testing.T) {
	t.Parallel()
	p, c := openQuoting(t, map[string]string{"admin.operators": digestOf(t, "olga"), "admin.admins": digestOf(t, "adam")})
	createWithACL(t, c, "/open", "")
	createWithACL(t, c, "/closed", "", creatorOnly)
	set := func(path, value string) jute.MultiOp { return client.SetOp(path, []byte(value), -1) }
	for _, ops := range [][]jute.MultiOp{
		{set("/open", "bad-public")},
		{set("/closed", "bad-private-node")},
		{set("/open", ""), set("/closed", "bad-private-multi")},
		{client.CreateOp("/new", []byte("bad-private-create"), client.CreateOptions{ACL: []messages.ACL{creatorOnly}})},
		{set("/open", "bad /closed/private-name")},
	} {
		if _, err := c.Multi(t.Context(), ops...); client.RejectionOf(err) == nil {
			t.Fatalf("%v: %v", ops, err)
		}
	}
	text := p.textAs("olga", "/commands/stages")
	if !strings.Contains(text, "bad-public") || strings.Contains(text, "private") || !strings.Contains(text, `"hidden": 4`) {
		t.Errorf("an operator sees %s", text)
	}
	if text := p.textAs("adam", "/commands/stages"); strings.Count(text, "private") != 4 {
		t.Errorf("an admin sees %s", text)
	}
	for user, visible := range map[string]bool{"olga": false, "adam": true} {
		text := p.textAs(user, "/console/api/actors")
		if !strings.Contains(text, `"rejected":5`) || strings.Contains(text, "private-name") != visible {
			t.Errorf("%s sees the actors %s", user, text)
		}
	}
}
