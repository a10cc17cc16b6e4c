package server_test

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMemberListForZooKeepersClients(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		clients     string // the end of the server.N line
		tls, hidden bool
		key         bool // hideClientAddresses
	}{
		"TLS only":                             {";;SECURE", true, true, false},
		"both ports, TLS client":               {";PLAIN;SECURE", true, true, false},
		"both ports, plaintext client":         {";PLAIN;SECURE", false, true, false},
		"only plaintext listed, TLS client":    {";PLAIN", true, true, false},
		"only plaintext listed, and connected": {";PLAIN", false, false, false},
		"hideClientAddresses":                  {";PLAIN", false, true, true},
		"hideClientAddresses, both ports":      {";PLAIN;SECURE", true, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := servertest.Context(t)
			port := servertest.FreePorts(t, 1)[0]
			store := certtest.New(t, "clients").Store(certtest.Named("server", "127.0.0.1"))
			e := servertest.New(t, servertest.Options{Keys: servertest.Keys(
				"standaloneEnabled=false", "reconfigEnabled=true", "skipACL=yes", "initLimit=50", "syncLimit=50", "myid=1",
				"ssl.keyStore.location="+store, "ssl.clientAuth=none", fmt.Sprint("secureClientPort=", port),
				fmt.Sprint("hideClientAddresses=", c.key),
			)})
			m, secure := e.Members[0], fmt.Sprint("127.0.0.1:", port)
			bare, _, _ := strings.Cut(m.ServerLine(), ";")
			complete := bare + strings.NewReplacer("PLAIN", m.Address(), "SECURE", secure).Replace(c.clients)
			m.Set(complete)
			e.StartAll()
			connect := func(foreign bool) *client.Client {
				return m.Connect(func(o *client.Options) {
					o.NoReasons = foreign
					if c.tls {
						o.Servers, o.TLS = []string{secure}, func(string) *tls.Config { return &tls.Config{InsecureSkipVerify: true} }
					}
				})
			}
			own, foreign, shown := connect(false), connect(true), complete
			if c.hidden {
				shown = bare
			}
			expect := func(line string) func([]byte, client.Stat, error) {
				return func(data []byte, stat client.Stat, err error) {
					t.Helper()
					if err != nil || !strings.HasPrefix(string(data), line+"\nversion=") || int(stat.DataLength) != len(data) {
						t.Fatalf("got %q with the length %d (%v), want the line %s", data, stat.DataLength, err, line)
					}
				}
			}
			for _, watch := range []bool{false, true} {
				expect(complete)(own.Config(ctx, watch))
				expect(shown)(foreign.Config(ctx, watch))
			}
			parts, err := foreign.MultiRead(ctx, client.GetOp(messages.ConfigPath))
			if err != nil {
				t.Fatal(err)
			}
			expect(shown)(parts[0].Data, parts[0].Stat, nil)
			_, stat, err := foreign.ACL(ctx, messages.ConfigPath)
			expect(shown)(parts[0].Data, stat, err)
			for _, change := range []client.Reconfig{{Members: string(parts[0].Data), Version: -1}, {Joining: shown, Version: -1}} {
				expect(shown)(foreign.Reconfig(ctx, change))
				expect(complete)(own.Config(ctx, false))
			}
		})
	}
}

func TestMemberListSentToLeaderWithoutTLS(t *testing.T) {
	t.Parallel()
	ctx := servertest.Context(t)
	port := servertest.FreePorts(t, 1)[0]
	store := certtest.New(t, "clients").Store(certtest.Named("server", "127.0.0.1"))
	e := servertest.New(t, servertest.Options{Voters: 2, Observers: 1, Keys: servertest.Keys("reconfigEnabled=true", "skipACL=yes")})
	observer := e.Members[2]
	observer.Set("ssl.keyStore.location="+store, "ssl.clientAuth=none", fmt.Sprint("secureClientPort=", port))
	e.StartAll()
	servertest.Eventually(t, "the leader has stored the observer's features", func() bool {
		known := e.Leader().Server().Env().Store.Identity().Features
		return slices.ContainsFunc(known, func(f messages.FeatureEntry) bool { return f.Server == 3 && f.Features != 0 })
	})
	foreign := observer.Connect(func(o *client.Options) {
		o.NoReasons, o.Servers = true, []string{fmt.Sprint("127.0.0.1:", port)}
		o.TLS = func(string) *tls.Config { return &tls.Config{InsecureSkipVerify: true} }
	})
	shown, _, err := foreign.Config(ctx, false)
	if err == nil {
		_, _, err = foreign.Reconfig(ctx, client.Reconfig{Members: string(shown), Version: -1})
	}
	if err != nil {
		t.Fatal(err)
	}
	if stored, _, err := observer.Connect().Config(ctx, false); strings.Count(string(stored), ";") != len(e.Members) {
		t.Errorf("after sending back\n%s\nthe members are\n%s (%v)", shown, stored, err)
	}
}

// A client that sends back the lines that it has read must not delete the client addresses, whichever member has the key.
func TestHiddenClientAddressesSurviveReconfig(t *testing.T) {
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 2, Observers: 1, Keys: servertest.Keys("reconfigEnabled=true", "skipACL=yes")})
	observer := e.Members[2]
	observer.Set("hideClientAddresses=true")
	e.StartAll()
	servertest.Eventually(t, "the leader has stored the observer's features", func() bool {
		known := e.Leader().Server().Env().Store.Identity().Features
		return slices.ContainsFunc(known, func(f messages.FeatureEntry) bool { return f.Server == 3 && f.Features != 0 })
	})
	checkHiddenAddressesSurviveReconfig(t, observer, len(e.Members))
}

func TestJoinedServerHidesClientAddresses(t *testing.T) {
	t.Parallel()
	j := newJoiners(t, 1, "skipACL=yes")[0]
	j.mustFound()
	checkHiddenAddressesSurviveReconfig(t, j.Member, 1)
}

func checkHiddenAddressesSurviveReconfig(t *testing.T, m *servertest.Member, members int) {
	t.Helper()
	ctx := servertest.Context(t)
	foreign := m.Connect(func(o *client.Options) { o.NoReasons = true })
	shown, _, err := foreign.Config(ctx, false)
	if err != nil || strings.Contains(string(shown), ";") {
		t.Fatalf("got %q (%v), want no client addresses", shown, err)
	}
	if _, _, err := foreign.Reconfig(ctx, client.Reconfig{Members: string(shown), Version: -1}); err != nil {
		t.Fatal(err)
	}
	if stored, _, err := m.Connect().Config(ctx, false); strings.Count(string(stored), ";") != members {
		t.Errorf("after sending back\n%s\nthe members are\n%s (%v)", shown, stored, err)
	}
}
