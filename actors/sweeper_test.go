package actors_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The sweeper and prep must apply the same interval.
func TestContainerThatWasNeverUsedIsDeletedAfterItsInterval(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Sweep.Interval, o.Sweep.NeverUsed = time.Second, 3*time.Second }})
	c := p.connect(nil)
	c.call(messages.OpCreateContainer, createRequest("/unused", stage.FlagContainer))
	for _, want := range []messages.ErrCode{messages.ErrOK, messages.ErrNoNode} {
		p.pass(2500 * time.Millisecond)
		if got := c.call(messages.OpExists, getRequest("/unused", false)); got.err != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
