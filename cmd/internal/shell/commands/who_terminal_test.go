//go:build full

package commands

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWhoIsBriefOnlyOnATerminal(t *testing.T) {
	var watched []string
	for i := range 30 {
		watched = append(watched, fmt.Sprintf(`{"path":"/dubbo/service%d/providers/p%d","kinds":["data"]}`, i%2, i))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/locks":
			fmt.Fprintf(w, `{"session":"0x17","watches":30,"watched":[%s]}`, strings.Join(watched, ","))
		case r.URL.Query().Has("path"):
			fmt.Fprint(w, `{"path":"/app"}`)
		default:
			fmt.Fprint(w, `{"lines":[{"path":"/other/app/lock"},{"path":"/app/locks/a","recipe":"lock","length":2}]}`)
		}
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String()}
	h.expect("who 0x17", "  /dubbo/service1/providers/p29 (data)")
	h.env.Terminal, h.env.Pager = true, func() io.WriteCloser { return nil }
	h.expect("who 0x17", "watched paths: 30\n  15 below /dubbo/service0\n  15 below /dubbo/service1\n")
	h.expect("who /app", "no holders or waiters at /app\nbelow it: /app/locks/a (lock, 2 in line)")
}
