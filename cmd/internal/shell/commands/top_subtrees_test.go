//go:build full

package commands

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTopByPath(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.RawQuery {
		case "by=bytes&depth=3&group=path&limit=1&path=%2Fapp%2Fx":
			fmt.Fprint(w, `{"total":{"path":"/app/x","requests":12,"watches":3},"subtrees":[{"path":"/app/x/a\u2028b","requests":7.25,
				"bytes_out":2048}],"matching":4,"hidden":2,"approximate":true,"missing":[{"member":2,"problem":"no response"}]}`)
		case "limit=1":
			fmt.Fprint(w, `{}`)
		default:
			t.Errorf("unexpected request %v", r.URL)
		}
	}))
	defer server.Close()
	h := &cliHarness{t: t}
	h.env = &Env{Out: &h.out, Admin: server.Listener.Addr().String(), Chroot: "/app", Warn: func(text string) { fmt.Fprintln(&h.out, text) }}
	const command = "top -group path -by bytes -depth 3 -n 1 /x"
	h.expect(command, "/app/x: 12.0 requests/s, 0 B/s in, 0 B/s out, 3 watches")
	for _, want := range []string{
		`/app/x/a\u2028b `, "2.0 KiB", "incomplete for server 2: no response", "hidden by ACLs: 2", "the first 1 of 4", "too many subtrees",
	} {
		if !strings.Contains(h.out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, h.out.String())
		}
	}
	h.expect("top -depth 1", "require -group path")
	h.expect("top /x", "require -group path")
	h.expect("top -group path -depth 0", "expected a positive integer")
	h.env.Output = JSON
	h.expect(command, `"bytes_out"`)
}
