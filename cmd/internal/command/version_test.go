package command

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
)

func TestVersionListsStages(t *testing.T) {
	p := Program{Stages: []custom.Spec{{ID: "frozen", Version: "1.2", Place: custom.BeforePrep}}}
	text := p.versionText("example.com/rules v0.3.0", false)
	words := strings.Join(strings.Fields(text), " ")
	if !strings.HasPrefix(text, versionLine+"\nbuild example.com/rules v0.3.0") ||
		!strings.Contains(words, "frozen 1.2 before-prep refuse always") || strings.Contains(text, "ratelimit") {
		t.Errorf("a custom build prints:\n%s", text)
	}
	if text := (Program{}).versionText("", true); !strings.Contains(text, "ratelimit") {
		t.Errorf("with --all:\n%s", text)
	}
}
