//go:build full

package client_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestManualNamesTheMinimumGoVersion(t *testing.T) {
	module, err := os.ReadFile("../../../go.mod")
	mustSucceed(t, err)
	page, err := os.ReadFile("../../../cmd/troupe/manual/go-client.md")
	mustSucceed(t, err)
	version := regexp.MustCompile(`(?m)^go (\S+)`).FindSubmatch(module)[1]
	if want := "Go " + strings.TrimSuffix(string(version), ".0") + " or later"; !strings.Contains(string(page), want) {
		t.Errorf("go-client.md must contain %q, as go.mod requires", want)
	}
}
