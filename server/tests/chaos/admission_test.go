package chaos

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const admissionSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

// TestAdmissionExample runs Python, so it would keep the results of server/tests/e2e out of Go's test cache.
func TestAdmissionExample(t *testing.T) {
	t.Parallel()
	testinput.Uncached()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed")
	}
	const script = "../../../cmd/examples/admission/server.py"
	if text, err := os.ReadFile(script); err != nil || strings.Count(string(text), "\n") > 60 {
		t.Fatalf("the example must have at most 60 lines (%v)", err)
	}
	key := filepath.Join(t.TempDir(), "key")
	port := strconv.Itoa(servertest.FreePorts(t, 1)[0])
	if err := os.WriteFile(key, []byte(admissionSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	rules := exec.CommandContext(t.Context(), python, script, port, key)
	if err := rules.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = rules.Wait() })
	url, ctx := "http://127.0.0.1:"+port, servertest.Context(t)
	servertest.Await(t, "the example rejects an unsigned request", func() error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(`{"value": null}`))
		if err != nil {
			return err
		}
		request.Header.Set("Webhook-Timestamp", strconv.FormatInt(time.Now().Unix(), 10))
		request.Header.Set("Webhook-Signature", "v1,AAAA")
		response, err := http.DefaultClient.Do(request)
		if err == nil && (response.Body.Close() != nil || response.StatusCode != http.StatusUnauthorized) {
			err = errors.New(response.Status)
		}
		return err
	})
	c := servertest.Standalone(t, "stages=admission", "stage.admission.path=/config", "stage.admission.timeout=30s",
		"stage.admission.url="+url, "stage.admission.secret="+admissionSecret).Connect()
	if _, err := c.Create(ctx, "/config", []byte("{}"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(ctx, "/config", []byte{0xff}, -1); err == nil || !strings.Contains(err.Error(), "must be a JSON object") {
		t.Errorf("an invalid value: %v", err)
	}
	if value, _, err := c.Get(ctx, "/config"); string(value) != `{"replicas": 1}` {
		t.Errorf("the value is %q (%v)", value, err)
	}
}
