package main

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// The input is real apidiff output, for the stage types that moved to actors/custom and were partly renamed.
func TestRun(t *testing.T) {
	repository := fstest.MapFS{"actors/released.go": {Data: []byte(`package actors

import (
	"` + module + `/actors/custom"
	rules "` + module + `/actors/policy"
)

type Item = custom.Item

type Role = custom.Role

type (
	CustomStage   = custom.Spec
	FailurePolicy = rules.FailurePolicy
)
`)}, "actors/custom/role.go": {Data: []byte(`package custom

import "` + module + `/actors/stage"

type Role = stage.Role
`)}}
	const custom = module + "/actors/custom."
	same := []string{
		"- ./actors.Item: changed from Item to " + custom + "Item",
		"- ./actors.CustomStage: changed from CustomStage to " + custom + "Spec",
		"- ./actors.PassOn: changed from FailurePolicy to " + module + "/actors/policy.FailurePolicy",
		"- ./actors.RegisterStage: changed from func(CustomStage) to func(CustomStage)",
		"- ./actors.NewMailbox: removed",
		"- ./cluster.Options: removed",
		"- ./server.Options.Network: changed from " + module + "/cluster.Network to " + module + "/cluster/link.Network",
		"- ./server.EmbedOptions.Stages: changed from []" + module + "/actors.CustomStage to []" + custom + "Spec",
		"- ./server.(*Server).Serving: changed from func() " + module + "/actors.Role to func() " + module + "/actors/stage.Role",
		"- ./server.Version: value changed from \"0.1.0\" to \"0.2.0\"",
		"- package " + module + "/cluster: removed",
	}
	broken := []string{
		"- ./actors.CustomStage: changed from CustomStage to " + custom + "Item",
		"- ./actors.(*Item).Op: removed",
		"- ./messages.OpCreate: value changed from 1 to 2",
		"- ./server.EmbedOptions.Stages: changed from []" + module + "/actors.CustomStage to []" + custom + "Item",
		"- ./server.Options.Log: changed from int to string",
		"- package " + module + "/bench/cli: removed",
	}
	got, err := run(repository, strings.NewReader(strings.Join(slices.Concat(same, broken), "\n")))
	if err != nil || !slices.Equal(got, broken) {
		t.Errorf("found\n%s\n%v, want\n%s", strings.Join(got, "\n"), err, strings.Join(broken, "\n"))
	}
}
