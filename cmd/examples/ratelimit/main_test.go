package main

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func TestStage(t *testing.T) { stagetest.Run(t, stagetest.Options{}, stage) }

func TestEveryWriteOfAMultiCounts(t *testing.T) {
	c := stagetest.New(t, stagetest.Options{Settings: map[string]string{"writes": "1"}}, stage).Connect()
	if code := c.Create("/acme", ""); code != messages.ErrOK {
		t.Fatalf("the first write: %v", code)
	}
	if code := c.Multi(stagetest.CreateOp("/other", ""), stagetest.SetOp("/acme", "1")); code != messages.ErrThrottledOp {
		t.Errorf("a second write after another tenant's: %v", code)
	}
}
