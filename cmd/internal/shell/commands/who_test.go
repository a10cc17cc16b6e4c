//go:build full

package commands

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/clients"
)

const (
	lineOfTwo = `{"path":"/app/lock","recipe":"lock","length":2,"whole":true,"missing":[{"member":2,"problem":"no answer"}],"places":[
		{"name":"a-lock-0000000001","session":"0x17","created_ms":1,"holds":true,
			"client":{"session":"0x17","state":"connected","address":"10.0.0.7:4000","users":["digest:ann"],"left_ms":9000}},
		{"name":"b-lock-0000000002","session":"0x18","created_ms":1,"waits_for":"a-lock-0000000001",
			"client":{"session":"0x18","state":"gone","left_ms":2000}}]}`
	legacy = `{"ephemerals":1,"paths":["/app/lock/a-lock-0000000001"],"passes":[
		{"path":"/app/lock","recipe":"lock","to":[{"name":"b-lock-0000000002","session":"0x18"}]}],"missing":[]}`
)

// TestWho checks that who queries the server-side path, and ends the lock holder's session only after confirmation.
func TestWho(t *testing.T) {
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.Method+" "+r.URL.String())
		switch r.URL.Path {
		case "/locks":
			fmt.Fprint(w, lineOfTwo)
		case "/sessions/0x17/legacy":
			fmt.Fprint(w, legacy)
		case "/sessions/0x17/end":
			fmt.Fprint(w, `{"session":"0x17","ephemerals":1}`)
		}
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	answer, question := false, ""
	h.env = &Env{
		Out: &h.out, Admin: server.Listener.Addr().String(), Chroot: "/app", Warn: func(text string) { fmt.Fprintln(&h.out, text) },
		Confirm: func(q string) bool { question = q; return answer },
	}
	h.expect("who /lock", "cannot list the clients of server 2: no answer")
	if got := h.out.String(); !strings.Contains(got, "waits for 1") || !strings.Contains(got, "10.0.0.7:4000 digest:ann") ||
		!strings.Contains(got, "client gone") {
		t.Errorf("the line:\n%s", got)
	}
	h.expect("who /lock -end", "error: Nothing was changed")
	if !strings.Contains(h.out.String(), "passes to session 0x18") || question != "End session 0x17 with its 1 ephemeral node? (y/N) " {
		t.Errorf("%s%s", h.out.String(), question)
	}
	if ended := slices.ContainsFunc(asked, func(a string) bool { return strings.HasPrefix(a, "POST") }); ended {
		t.Fatalf("it was ended without consent: %v", asked)
	}
	answer = true
	h.expect("who /lock -end", "session 0x17 has ended")
	if !slices.Contains(asked, "GET /locks?path=%2Fapp%2Flock") || asked[len(asked)-1] != "POST /sessions/0x17/end" {
		t.Errorf("asked %v", asked)
	}
	h.expect("who -end", "-end requires a lock path or a session ID")
}

// TestWhoReadsAllPages fills the pages with hidden entries. The member is busy, so its count covers only the pages so far.
func TestWhoReadsAllPages(t *testing.T) {
	pages := map[string]string{
		"":                        `"watches":1000,"paths":["/e1"],"hidden_paths":999,"watched":[{"path":"/w1"}],"hidden_watched":999`,
		"paths=1000&watches=1000": `"watches":2000,"paths":["/e2"],"watched":[{"path":"/w2"}],"hidden_watched":999`,
		"paths=1001&watches=2000": `"watches":2001,"watched":[{"path":"/w3"}]`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"session":"0x17","ephemerals":1001,%s}`, pages[r.URL.RawQuery])
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String(), Warn: func(string) {}}
	h.expect("who 0x17", "  /e1\n  /e2\nwatched paths: 2001\n  /w1 ()\n  /w2 ()\n  /w3 ()")
}

// TestWhoShowsHolderID checks that who prints the data of the holder's node, but not that of a waiter's.
func TestWhoShowsHolderID(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, lineOfTwo) }))
	defer server.Close()
	h := newCLIHarness(t)
	h.env.Admin = server.Listener.Addr().String()
	for _, create := range []string{"/lock", "/lock/a-lock-0000000001 billing@host7", "/lock/b-lock-0000000002 waiter"} {
		h.expect("create "+create, "Created")
	}
	h.expect("who /lock", `holder 1 has the id "billing@host7"`)
	if strings.Contains(h.out.String(), "waiter") {
		t.Errorf("printed:\n%s", h.out.String())
	}
}

// TestTop checks that session IDs and client addresses are not truncated on an 80-column terminal.
func TestTop(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/sessions" {
			t.Errorf("asked %v", r.URL)
		}
		fmt.Fprint(w, `{"clients":[{"session":"0x1a294e36de90015","state":"connected","address":"10.0.0.7:36590","watches":12,"left_ms":9000}],
			"matching":3,"connections":1,"sessions":3,"gone":2}`)
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String(), Columns: 80}
	h.expect("who", "3 sessions, 1 connection, 2 sessions without a client")
	if got := h.out.String(); !strings.Contains(got, "0x1a294e36de90015  10.0.0.7:36590 ") || !strings.Contains(got, "the first 1 of 3") {
		t.Errorf("printed:\n%s", got)
	}
	h.out.Reset()
	groups := clients.List{Groups: []clients.Group{{Name: "10.0.0.7"}, {Name: "10.0.0.112"}}}
	if err := h.env.printTable(clientsJSON{groups}); err != nil || !strings.Contains(h.out.String(), "\n10.0.0.7 ") {
		t.Errorf("addresses stand at the right, as numbers do:\n%s%v", h.out.String(), err)
	}
}

func TestIncompleteResultsFail(t *testing.T) {
	const missing = `"missing":[{"member":2,"problem":"no response"}]`
	for counts, want := range map[string]string{
		`"sessions":1,"connections":1`:          "", // the members that respond have all sessions
		`"uncounted":true`:                      "error: the result is incomplete",
		`"sessions":2,"connections":1,"gone":1`: "error: the result is incomplete",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("group") == "incidents" {
				fmt.Fprintf(w, `{"stories":[{"session":"0x19","ended_ms":1}],%s}`, missing)
				return
			}
			fmt.Fprintf(w, `{%s,%s}`, counts, missing)
		}))
		t.Cleanup(server.Close)
		h := &cliHarness{t: t}
		h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String(), Output: JSON}
		for _, command := range []string{"top -group path", "who", "who ann", "who /lock", "top"} {
			h.expect(command, want)
			if documents := strings.Count(h.out.String(), "\n"); documents != 1 {
				t.Errorf("%s printed %d documents:\n%s", command, documents, &h.out)
			}
		}
		h.expect("who -ended", "error: the result is incomplete")
	}
}

func TestWhoSucceedsWithThePastOnlyIfThePathIsGone(t *testing.T) {
	for status, want := range map[int]string{http.StatusNotFound: "", http.StatusServiceUnavailable: "error: /lock: failure"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/locks" {
				http.Error(w, "failure", status)
				return
			}
			fmt.Fprint(w, `{"stories":[{"session":"0x19","ended_ms":1}]}`)
		}))
		t.Cleanup(server.Close)
		h := &cliHarness{t: t}
		h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String()}
		h.expect("who /lock", want)
	}
}

// TestSessionRoutesUnsupported checks the error for an admin server that lacks the session and lock routes.
func TestSessionRoutesUnsupported(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String()}
	for _, command := range []string{"who /lock", "who 0x17", "top"} {
		h.expect(command, "it is not running this release of Troupe")
	}
}

func TestWhoEscapesWhatAClientChooses(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"session":"0x17","address":"10.0.0.7:4000","users":["digest:a\nb"],"watched":[{"path":"/c\nd"}]}`)
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String()}
	h.expect("who 0x17", `digest:a\nb`)
	h.expect("who 0x17", `/c\nd`)
}

// Scripts count the words of a row, so whether a client uses TLS must not move any of them.
func TestClientColumnsKeepTheirPositions(t *testing.T) {
	for _, users := range [][]string{nil, {"sasl:ann"}, {"sasl:ann", "x509:CN=Ann Lee"}} {
		for _, c := range []struct {
			tls          *bool
			header, note string
		}{{nil, "", ""}, {new(true), "", ""}, {new(false), "NOTE", "(no TLS)"}} {
			var out strings.Builder
			one := clients.Client{Session: 0x17, Address: "10.0.0.7:4000", Users: users, TLS: c.tls, Waiting: 1, Watches: 2, Ephemerals: 3}
			err := (&Env{Out: &out}).printTable(clientsJSON{clients.List{Clients: []clients.Client{one}}})
			want := fmt.Sprintf("SESSION CLIENT REQUESTS/S DATA/S LATENCY WAITING WATCHES EPHEMERALS EXPIRES IN %s\n"+
				"0x17 10.0.0.7:4000 %s 0.0 0 B - 1 2 3 - %s", c.header, strings.Join(users, " "), c.note)
			if err != nil || !slices.Equal(strings.Fields(out.String()), strings.Fields(want)) {
				t.Errorf("got %v and\n%swant\n%s", err, &out, want)
			}
		}
	}
}

func TestWhoDeniesAClientOnlyWithACompleteList(t *testing.T) {
	const similar = `"clients":[{"session":"0x17","address":"10.0.0.10:1","users":["sasl:kafka-connect"]}]`
	for _, test := range []struct{ subject, list, want string }{
		{"10.0.0.1", `"matching":230,` + similar, "showing the first 1 of 230"},
		{"kafka", `"matching":1001,` + similar, "may be incomplete"},
		{"kafka", `"gone":1,"missing":[{"member":2,"problem":"no answer"}]`, "no answer"},
		{"kafka", `"matching":1,` + similar, "no connected client"},
		{"10.0.0.0/8", similar, "is a block of addresses"},
		{"", `"uncounted":true,"missing":[{"member":2,"problem":"no answer"}]`, "the number of sessions is unknown"},
		{"1a2e2aa333c0019", `"session":"0x1a2e2aa333c0019"`, "session 0x1a2e2aa333c0019"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch q := r.URL.Query(); {
			case q.Has("group"):
				fmt.Fprint(w, `{}`)
			case q.Get("address") == test.subject:
				fmt.Fprint(w, "{"+strings.Replace(test.list, "10.0.0.10", test.subject, 1)+"}")
			default:
				fmt.Fprint(w, "{"+test.list+"}")
			}
		}))
		h := &cliHarness{t: t}
		h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String(), Warn: func(text string) { fmt.Fprintln(&h.out, text) }}
		h.expect("who "+test.subject, test.want)
		if strings.Contains(h.out.String(), "no connected client") != (test.want == "no connected client") {
			t.Errorf("%s: got:\n%s", test.list, h.out.String())
		}
		server.Close()
	}
}
