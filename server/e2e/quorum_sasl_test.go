package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

const quorumLogin = `
QuorumServer {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    user_member="shared";
};
QuorumLearner {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    username="member" password="shared";
};
`

// An ensemble that requires SASL rejects a server with the wrong secret, and admits it once the secret is corrected.
func TestWrongSecretStaysOut(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	right, wrong := filepath.Join(dir, "right.conf"), filepath.Join(dir, "wrong.conf")
	writeFile(t, right, quorumLogin)
	writeFile(t, wrong, strings.ReplaceAll(quorumLogin, "shared", "guessed"))
	e := newTelling(t, 3, "java.security.auth.login.config="+right, "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true",
		"quorum.auth.serverRequireSasl=true")
	e.configs[2].SASL.LoginFile = wrong
	for i := range 3 {
		e.start(i)
	}
	e.logs(2, "wrong user name or password")
	eventually(t, "two servers serve", func() bool { return e.leader() >= 0 })
	ctx := serveContext(t)
	if _, err := e.connect(ctx, e.leader()).Create(ctx, "/secret", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if role, ok := e.servers[2].Serving(); ok || e.books[2].has("election link up") {
		t.Errorf("server 3 takes part: %v, %v", role, ok)
	}
	e.stop(2)
	e.configs[2].SASL.LoginFile = right
	e.start(2)
	e.awaitServing()
}

// A running ensemble enables SASL with three rolling restarts and no outage: first all members accept authentication, then all
// authenticate, and finally all require it.
func TestEnsembleGoesOverToSASL(t *testing.T) {
	t.Parallel()
	e := newTelling(t, 3)
	e.startAll()
	ctx := serveContext(t)
	login := filepath.Join(t.TempDir(), "jaas.conf")
	writeFile(t, login, quorumLogin)
	for step := range 3 {
		for i := range e.servers {
			e.stop(i)
			c := e.configs[i]
			c.SASL.LoginFile, c.QuorumSASL.Enabled = login, true
			c.QuorumSASL.LearnerRequired, c.QuorumSASL.ServerRequired = step >= 1, step >= 2
			e.start(i)
			e.awaitServing()
		}
		if _, err := e.connect(ctx, step).Create(ctx, number("/step%d", step), nil, client.Persistent); err != nil {
			t.Error(err)
		}
	}
}
