package fips

import (
	"crypto/fips140"
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func basic(credentials string) []string {
	return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))}
}

// elsewhere is a client's mechanism that runs as if its process were not in the mode.
type elsewhere struct {
	sasl.Mechanism
	sasl.Exchange
}

func (e elsewhere) Start(host string) (_ sasl.Exchange, err error) {
	e.Exchange, err = e.Mechanism.Start(host)
	return e, err
}

func (e elsewhere) Step(token []byte) (reply []byte, done bool, err error) {
	fips140.WithoutEnforcement(func() { reply, done, err = e.Exchange.Step(token) })
	return reply, done, err
}

func TestPasswordLoginsFail(t *testing.T) {
	m := servertest.Standalone(t, "sasl.users=amy", "sasl.passwords=secret", "admin.admins=sasl:amy")
	if err := m.Connect().AddAuth(t.Context(), messages.SchemeDigest, []byte("amy:secret")); err == nil {
		t.Error("the scheme digest has accepted a password")
	}
	m.AwaitLog("the scheme digest uses SHA-1, which " + mode)

	login := digestmd5.NewClient(digestmd5.Clients, "amy", "secret")
	_, err := client.Connect(servertest.Context(t), client.Options{Servers: []string{m.Address()}, SASL: login})
	wantForbidden(t, "a client's SASL login", err)
	_, err = client.Connect(servertest.Context(t), client.Options{Servers: []string{m.Address()}, SASL: elsewhere{Mechanism: login}})
	if err == nil {
		t.Error("DIGEST-MD5 has accepted a password")
	}
	m.AwaitLog("DIGEST-MD5 uses MD5, which " + mode)

	for _, request := range [][2]string{{http.MethodGet, "/sessions"}, {http.MethodPost, "/console/api/login"}} {
		r := m.HTTP(request[0], request[1], "", basic("amy:secret")...)
		if r.Status != http.StatusUnauthorized || !strings.Contains(r.Body, mode) {
			t.Errorf("%s: status %d, %s", request, r.Status, r.Body)
		}
	}

	// The server masks a digest for a client that may only read the ACL, which needs the digest's algorithm.
	c := m.Connect()
	old := messages.Identity{Scheme: messages.SchemeDigest, ID: "super:lK75jTNcA+U9vtVEw5vB51mj/w4="}
	acl := append(messages.WorldACL(messages.PermRead), messages.ACL{Perms: messages.PermAll, ID: old})
	_, err = c.CreateWith(t.Context(), "/old", nil, client.CreateOptions{ACL: acl})
	must(t, err)
	if got, _, err := c.ACL(t.Context(), "/old"); err != nil || got[1].ID.ID != "super:x" {
		t.Errorf("got the ACL %v, %v", got, err)
	}
}

func TestMembersThatRefuseStoredUsersSaySo(t *testing.T) {
	slowtest.Mark(t)
	var text []byte
	var err error
	fips140.WithoutEnforcement(func() { text, err = users.Initial("admin", "secret") })
	must(t, err)
	file := filepath.Join(t.TempDir(), "users")
	must(t, os.WriteFile(file, text, 0o600))
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("users.initialFile=" + file)})
	for route, want := range map[string]string{"/status": "users_forbidden", "/rebalance": "server 4 refuses stored users in " + mode} {
		servertest.Eventually(t, route+" reports "+want, func() bool {
			return strings.Contains(e.Leader().HTTP(http.MethodGet, route, "").Body, want)
		})
	}
}

func TestDigestsWithSHA256Work(t *testing.T) {
	digest, err := auth.NewDigest("", "SHA-256")
	must(t, err)
	m := servertest.Standalone(t, "DigestAuthenticationProvider.digestAlg=SHA-256", "sasl.users=amy", "sasl.passwords=other",
		"admin.admins=digest:"+digest.ID("amy:secret"))
	must(t, m.Connect().AddAuth(t.Context(), messages.SchemeDigest, []byte("amy:secret")))
	r := m.HTTP(http.MethodPost, "/console/api/login", "", basic("amy:secret")...)
	if r.Header.Get("Set-Cookie") == "" {
		t.Errorf("status %d, %s", r.Status, r.Body)
	}
}

func TestCommands(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "prod")
	run := func(fails bool, args ...string) {
		t.Helper()
		r := cmdtest.Self(t, args...).Run()
		if (r.Code != 0) != fails || !strings.Contains(r.Output, mode) || strings.Contains(r.Output, "panic") {
			t.Errorf("%s: %v", args, r)
		}
	}
	initialize := []string{"init", "zk1", "zk2", "zk3", "--out", dir}
	run(true, initialize...)
	if r := cmdtest.Self(t, initialize...).Env("GODEBUG=fips140=off").Run(); r.Code != 0 {
		t.Fatal(r)
	}
	run(false, "serve", "--check", "--data-dir", t.TempDir(), "--set", "users.stored=true")
	run(true, "init", "--encrypt-backups", "--out", dir)
	run(false, "cert", "client", "app", "--dir", dir)
	_, err := os.Stat(filepath.Join(dir, "admin", "clients", "app", "client.pem"))
	must(t, err)
}
