package connect

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestSASLPasswordReachesOnlyANamedAdminPort(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "ann" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer s.Close()
	for named, want := range map[bool]int{true: http.StatusOK, false: http.StatusUnauthorized} {
		resp, err := HTTPOptions{SASL: &passwordLogin{name: "ann", password: "secret"}, NamedAdmin: named}.Client().Get(s.URL)
		if err != nil {
			t.Fatal(err)
		}
		if err := resp.Body.Close(); err != nil || resp.StatusCode != want {
			t.Errorf("named %v: status %d, want %d: %v", named, resp.StatusCode, want, err)
		}
	}
}
