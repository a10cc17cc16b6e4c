package model_test

import (
	"go/build"
	"strings"
	"testing"
)

// A model that shared code with prep, final or the tree would share their bugs.
func TestModelImportsOnlyTheWireFormat(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range pkg.Imports {
		if own, ok := strings.CutPrefix(path, "github.com/troupekeeper/troupe/"); ok && own != "messages" && own != "messages/jute" {
			t.Errorf("the model imports %s", path)
		}
	}
}
