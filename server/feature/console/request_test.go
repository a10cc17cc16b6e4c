package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
)

// TestNotServing checks that the console reports a server that is not serving, without mentioning the internal session's address.
func TestNotServing(t *testing.T) {
	for _, err := range []error{client.ErrConnectionLoss, client.ErrNoServer, clients.ErrNotServing} {
		err = fmt.Errorf("getData /a: %w: no server answers at 127.0.0.1:2181", err)
		for method, text := range map[string]string{http.MethodGet: "not serving clients", http.MethodPost: " serving clients"} {
			f := failureOf(httptest.NewRequest(method, "/", http.NoBody), err)
			if !strings.Contains(f.Error, text) || strings.Contains(f.Error, "2181") {
				t.Errorf("%s, %v: %s", method, err, f.Error)
			}
		}
	}
}
