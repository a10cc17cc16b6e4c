package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
)

// enqueue adds a participant with a name to a lock.
func enqueue(t *testing.T, c *client.Client, stem, name string, acl ...messages.ACL) {
	t.Helper()
	if _, err := c.CreateWith(t.Context(), stem, []byte(name), client.CreateOptions{Mode: client.EphemeralSequential, ACL: acl}); err != nil {
		t.Fatal(err)
	}
}

// lacks fails the test if the response contains the text.
func (p consolePage) lacks(path, text string) {
	p.t.Helper()
	if got := p.textAs("bob", "/console/api/"+path); strings.Contains(got, text) {
		p.t.Errorf("%s reveals %q: %s", path, text, got)
	}
}

// TestLockParticipantsHaveNames checks the node layouts of Kazoo, Curator and Troupe, and names that are unreadable, long or binary.
func TestLockParticipantsHaveNames(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, nil)
	for _, path := range []string{"/kazoo", "/curator", "/odd", "/work"} {
		createWithACL(t, c, path, "")
	}
	enqueue(t, c, "/kazoo/0123456789abcdef0123456789abcdef__lock__", "worker 1")
	enqueue(t, c, "/kazoo/fedcba9876543210fedcba9876543210__lock__", "worker 2")
	enqueue(t, c, "/curator/_c_3b2d4c5e-1111-2222-3333-444455556666-latch-", "scheduler-a")
	_, me := p.ask("me", "") // without console.name, the ensemble's name is the client address
	conn, err := client.Dial(t.Context(), me["ensemble"].(string), client.Options{Timeout: servertest.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := recipes.NewMutex(conn, "/own", recipes.WithID("billing")).Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	enqueue(t, c, "/odd/lock-", "confidential", creatorOnly)
	enqueue(t, c, "/odd/lock-", "x"+strings.Repeat("é", 1000))
	enqueue(t, c, "/odd/lock-", "\xff\x01")
	if _, err := c.Create(t.Context(), "/work/job-", []byte("payload"), client.PersistentSequential); err != nil {
		t.Fatal(err)
	}

	p.wants("locks", "", 200, `"label":"worker 1"`, `"label":"scheduler-a"`, `"label":"billing"`)
	p.wants("locks?path=/kazoo", "", 200, `"label":"worker 1"`, `"label":"worker 2"`)
	p.wants("locks?path=/odd", "", 200, `"label":"x`+strings.Repeat("é", 99)+`…"`, `"label":"\"\\xff\\x01\""`)
	p.lacks("locks", "confidential")
	p.lacks("locks?path=/odd", "confidential")
	p.lacks("locks?path=/work", "payload")
	p.password = "secret"
	p.wants("locks?path=/odd", "", 200, `"label":"confidential"`)
}

// TestNamesRequireTheClientsLogin checks that an ensemble that admits only SASL users shows names only to them, despite open ACLs.
func TestNamesRequireTheClientsLogin(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "sasl.users=ann", "sasl.passwords=secret", "sessionRequireClientSASLAuth=true")
	c := m.Connect(func(o *client.Options) { o.SASL = digestmd5.NewClient(digestmd5.Clients, "ann", "secret") })
	createWithACL(t, c, "/lock", "")
	enqueue(t, c, "/lock/lock-", "worker 1")

	p := consolePage{t: t, base: "http://" + m.AdminAddress()}
	p.wants("me", "", 200, `"login_schemes":["sasl"]`)
	p.lacks("locks", "worker 1")
	p.lacks("locks?path=/lock", "worker 1")
	p.password = "secret"
	p.wants("locks?path=/lock", "", 200, `"label":"worker 1"`)
	if _, me := p.ask("me", ""); me["login_schemes"] != nil {
		t.Errorf("ann is asked to log in again: %v", me)
	}
}

// TestConsoleSession checks how the console's own session appears in the list of clients and in the audit log.
func TestConsoleSession(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.log")
	// With a tick as long as the timeout, a session's deadline is almost always later than its timeout.
	p, _ := openConsole(t, map[string]string{
		"console.write": "true", "audit.enable": "true", "stage.audit.file": audit, "tickTime": "60000", "minSessionTimeout": "60000",
	})
	p.wants("node/create", `{"path":"/a","kind":"persistent"}`, 200)
	p.wants("clients", "", 200, `"address":"127.0.0.1",`, `"via":"console"`)
	_, list := p.ask("clients", "")
	for _, one := range list["clients"].([]any) {
		c := one.(map[string]any)
		if left, known := c["left_ms"].(float64); known && left > c["timeout_ms"].(float64) {
			t.Errorf("the session expires after its timeout: %v", c)
		}
	}
	if text, err := os.ReadFile(audit); err != nil || !strings.Contains(string(text), "\tip=127.0.0.1\toperation=create") {
		t.Errorf("the audit log lacks the user's address: %v\n%s", err, text)
	}
}
