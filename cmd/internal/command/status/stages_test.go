//go:build full

package status

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestStagesOnTheClientPort(t *testing.T) {
	t.Parallel()
	broken := custom.Spec{ID: "naming", Version: "1.4", Place: custom.BeforeRequest, New: func(*custom.Env) (custom.Stage, error) {
		return nil, errors.New("no rules\nfound")
	}}
	start := func(key string) string {
		return servertest.Start(t, servertest.Options{Stages: []custom.Spec{broken}, Keys: servertest.Keys(noAdminPort, key)}).ConnectString()
	}
	const degraded = 1
	admin := start("admin.admins=ip:127.0.0.1")
	out := strings.Join(strings.Fields(awaitStatus(t, degraded, "--server", admin)), " ")
	if !strings.HasPrefix(out, "degraded: stage naming on the server") || !strings.Contains(out, "naming 1.4 before-request refuse") {
		t.Errorf("as an admin: %s", out)
	}
	if out := awaitStatus(t, degraded, "--server", admin, "0"); !strings.Contains(out, `no rules\nfound`) {
		t.Errorf("the member's details: %s", out)
	}
	anonymous := start("admin.auth=true")
	out = awaitStatus(t, degraded, "--server", anonymous, "--json")
	if !strings.Contains(out, "has a failed stage") || strings.Contains(out, "naming") || strings.Contains(out, "rules") {
		t.Errorf("without a role: %s", out)
	}
}
