package tests_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

// exampleT stands in for the *testing.T that an example does not have.
type exampleT struct{ testing.TB }

func (exampleT) Helper()                           {}
func (exampleT) Cleanup(func())                    {}
func (exampleT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func startServer(stages ...custom.Spec) *stagetest.Server {
	return stagetest.New(exampleT{}, stagetest.Options{}, stages...)
}

func TestEveryDocumentedExampleRuns(t *testing.T) {
	documented, errDocumented := os.ReadFile("../custom/example_test.go")
	copies, errCopies := os.ReadFile("example_test.go")
	examples := strings.Split(string(documented), "\nfunc Example")[1:]
	if err := errors.Join(errDocumented, errCopies); err != nil || len(examples) == 0 {
		t.Fatalf("found %d examples: %v", len(examples), err)
	}
	for _, example := range examples {
		name, body, _ := strings.Cut(example, "(")
		stages, _, _ := strings.Cut(body, "\tserve(")
		if !strings.Contains(string(copies), stages+"\tserver := ") {
			t.Errorf("example_test.go has no current copy of Example%s of package custom", name)
		}
	}
}
