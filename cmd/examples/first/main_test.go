package main

import (
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func TestStage(t *testing.T) {
	stagetest.Run(t, stagetest.Options{Settings: map[string]string{"path": "/stagetest-0-1"}}, frozen)
}

// TestFrozen is the listing of the manual page custom-builds.
func TestFrozen(t *testing.T) {
	client := stagetest.New(t, stagetest.Options{}, frozen).Connect()
	if code := client.Create("/frozen", ""); code != messages.ErrNoAuth {
		t.Errorf("create /frozen: %v, want NoAuth", code)
	}
	stagetest.Run(t, stagetest.Options{}, frozen)
	stagetest.ForbidsWrites(t, stagetest.Options{}, frozen, "/frozen/node")
}

// The guide shows the stage as it is.
func TestGuideShowsTheProgram(t *testing.T) {
	page, err := os.ReadFile("../../troupe/manual/custom-actors.md")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile("frozen.go")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), "```go\n"+string(program)+"```") {
		t.Error("the manual page custom-actors does not contain the current cmd/examples/first/frozen.go")
	}
}
