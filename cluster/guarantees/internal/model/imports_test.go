package model_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

// A model that shared code with prep, final or the tree would share their bugs.
func TestModelImportsOnlyTheWireFormat(t *testing.T) {
	testinput.Uncached()
	imports, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{join .Imports " "}}`).Output()
	if err != nil || len(imports) == 0 {
		t.Fatalf("go list printed %q: %v", imports, err)
	}
	for path := range strings.FieldsSeq(string(imports)) {
		if own, ok := strings.CutPrefix(path, "github.com/troupekeeper/troupe/"); ok && own != "messages" && own != "messages/jute" {
			t.Errorf("the model imports %s", path)
		}
	}
}
