package main

import (
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stagetest"
)

func TestStage(t *testing.T) {
	stagetest.Run(t, stagetest.Options{Settings: map[string]string{"path": "/stagetest-0-1"}}, frozen)
}

// The guide shows this program as it is.
func TestGuideShowsTheProgram(t *testing.T) {
	page, err := os.ReadFile("../../troupe/manual/custom-actors.md")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile("main.go")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), "```go\n"+string(program)+"```") {
		t.Error("the manual page custom-actors does not contain the current cmd/examples/first/main.go")
	}
}
