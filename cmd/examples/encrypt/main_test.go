package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

var options = stagetest.Options{Settings: map[string]string{"secret": strings.Repeat("5a", 32)}}

func TestStage(t *testing.T) { stagetest.Run(t, options, stage) }

func TestOnlyCiphertextIsStored(t *testing.T) {
	var stored []byte
	log := custom.Spec{ID: "log", Place: custom.BeforeProposal, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				for _, c := range batch[i].Changes() {
					stored = c.Data
				}
			}
			return batch
		}), nil
	}}
	c := stagetest.New(t, options, stage, log).Connect()
	if code := c.Create("/secret", "password"); code != messages.ErrOK {
		t.Fatal(code)
	}
	if !bytes.HasPrefix(stored, []byte(marker)) || bytes.Contains(stored, []byte("password")) {
		t.Errorf("the transaction contains %q", stored)
	}
	if code := c.Set("/secret", string(stored)); code != messages.ErrBadArguments {
		t.Errorf("writing an encrypted value: got %v", code)
	}
	if value, code := c.Get("/secret"); value != "password" {
		t.Errorf("got %q, %v", value, code)
	}
}

func TestKeyIsRequired(t *testing.T) {
	if _, err := stage.Configure(nil); err == nil {
		t.Error("the stage was configured without a key")
	}
}
