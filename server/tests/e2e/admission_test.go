package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const admissionSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

func startWithAdmission(t *testing.T, url string, keys ...string) *servertest.Member {
	t.Helper()
	return servertest.Standalone(t, append(keys, "stages=admission", "stage.admission.path=/config", "stage.admission.timeout=30s",
		"stage.admission.url="+url, "stage.admission.secret="+admissionSecret)...)
}

// A burst neither fails nor evades the rule, and it delays no other session. The admission server holds the first requests until the test
// has checked that.
func TestAdmissionUnderABurst(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const writes, concurrency = 600, 16
	var active, conns atomic.Int32
	hold := make(chan struct{})
	release := sync.OnceFunc(func() { close(hold) })
	rules := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var write struct{ Path string }
		if err := json.NewDecoder(r.Body).Decode(&write); err != nil {
			t.Error(err)
		}
		if n := active.Add(1); n > concurrency {
			t.Errorf("%d requests are in progress", n)
		}
		if write.Path != "/config" {
			<-hold
		}
		active.Add(-1)
		_, _ = fmt.Fprintf(w, `{"allowed": %v}`, !strings.HasSuffix(write.Path, "7"))
	}))
	rules.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			conns.Add(1)
		}
	}
	rules.Start()
	defer rules.Close()
	defer release()
	s, ctx := startWithAdmission(t, rules.URL, "stage.admission.policy=pass"), servertest.Context(t)
	c, other := s.Connect(), s.Connect()
	if _, err := c.Create(ctx, "/config", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	var burst sync.WaitGroup
	for i := range writes {
		burst.Go(func() {
			_, err := c.Create(ctx, fmt.Sprintf("/config/%d", i), nil, client.Persistent)
			if denied := i%10 == 7; denied && !errors.Is(err, messages.ErrBadArguments) || !denied && err != nil {
				t.Errorf("write %d: %v", i, err)
			}
		})
	}
	servertest.Eventually(t, "all requests are in progress", func() bool { return active.Load() >= concurrency })
	if _, err := other.Create(ctx, "/lock", nil, client.Ephemeral); err != nil {
		t.Error(err)
	}
	if err := other.CloseSession(ctx); err != nil {
		t.Error(err)
	}
	observer := s.Connect()
	if _, _, err := observer.Get(ctx, "/lock"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("the lock of a closed session: %v", err)
	}
	release()
	burst.Wait()
	if n := conns.Load(); n > 2*concurrency {
		t.Errorf("the stage has opened %d connections", n)
	}
}

func TestSuperuserWritesWhileTheAdmissionServerIsDown(t *testing.T) {
	t.Parallel()
	rules := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer rules.Close()
	s := startWithAdmission(t, rules.URL+"/hunter2", "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=")
	c, ctx := s.Connect(), servertest.Context(t)
	for range 3 {
		if _, err := c.Create(ctx, "/config", nil, client.Persistent); !errors.Is(err, messages.ErrSystemError) {
			t.Fatal(err)
		}
	}
	if _, _, failure := stageState(t, s, "admission"); !strings.Contains(failure, "502") || strings.Contains(failure, "hunter2") {
		t.Errorf("the last failure is %q", failure)
	}
	if err := c.AddAuth(ctx, "digest", []byte("super:test")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(ctx, "/config", nil, client.Persistent); err != nil {
		t.Error(err)
	}
}
