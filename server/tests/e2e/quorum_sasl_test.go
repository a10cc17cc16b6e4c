package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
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
	slowtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	right, wrong := filepath.Join(dir, "right.conf"), filepath.Join(dir, "wrong.conf")
	writeFile(t, right, quorumLogin)
	writeFile(t, wrong, strings.ReplaceAll(quorumLogin, "shared", "guessed"))
	e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys("java.security.auth.login.config="+right,
		"quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true", majorityFounds)})
	e.Members[2].Set("java.security.auth.login.config=" + wrong)
	for _, m := range e.Members {
		m.Start()
	}
	e.Members[2].AwaitLog("wrong user name or password")
	ctx := servertest.Context(t)
	if _, err := e.Leader().Connect().Create(ctx, "/secret", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	staysOut(t, e.Members[2], 0)
	e.Members[2].Stop()
	e.Members[2].Set("java.security.auth.login.config=" + right)
	e.Members[2].Start()
	e.AwaitServing()
}

// A running ensemble enables SASL with three rolling restarts and no outage: first all members accept authentication, then all
// authenticate, and finally all require it.
func TestEnsembleGoesOverToSASL(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 3})
	e.StartAll()
	ctx := servertest.Context(t)
	login := filepath.Join(t.TempDir(), "jaas.conf")
	writeFile(t, login, quorumLogin)
	for step := range 3 {
		for _, m := range e.Members {
			m.Stop()
			m.Set("java.security.auth.login.config="+login, "quorum.auth.enableSasl=true",
				fmt.Sprint("quorum.auth.learnerRequireSasl=", step >= 1), fmt.Sprint("quorum.auth.serverRequireSasl=", step >= 2))
			m.Start()
			e.AwaitServing()
		}
		if _, err := e.Members[step].Connect().Create(ctx, number("/step%d", step), nil, client.Persistent); err != nil {
			t.Error(err)
		}
	}
}
