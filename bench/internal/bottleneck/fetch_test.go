//go:build unix

package bottleneck

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// A request to a server that accepts it but never responds times out, and the error names the server.
func TestPortThatHangs(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
	}))
	defer server.Close()
	port, err := adminport.Find(t.Context(), adminport.Options{Admin: server.URL, HTTP: server.Client()})
	if err != nil {
		t.Fatal(err)
	}
	err = getWithin(t.Context(), time.Millisecond, port, "/commands/actors", nil, new(actorStats))
	if err == nil || !strings.Contains(err.Error(), server.URL+" did not respond within 1ms") {
		t.Errorf("got %v", err)
	}
}
