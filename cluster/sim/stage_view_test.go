package sim

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// counterStage accepts a new value of /n only if it exceeds the committed one by one.
func counterStage(t *testing.T, place stage.Place) stage.Custom {
	t.Helper()
	active, err := custom.Spec{
		ID: "counter", Place: place,
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpSetData}} },
		New: func(env *custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
				for i := range batch {
					old, _ := strconv.Atoi(string(env.Committed().Children("/")[0].Data)) // the empty value counts as 0
					if string(batch[i].Changes()[0].Data) != strconv.Itoa(old+1) {
						batch[i].Reject(messages.ErrBadArguments, "the value is not the next one")
					}
				}
				return batch
			}), nil
		},
	}.Configure(nil)
	if err != nil {
		t.Fatal(err)
	}
	return active
}

// The follower's Ack and its client's next write reach the leader together. The seed decides the order of the leader's actors.
func TestStageSeesTheAnsweredWriteOfItsClient(t *testing.T) {
	for _, place := range []stage.Place{custom.BeforePrep, custom.BeforeProposal} {
		for seed := range uint64(4) {
			t.Run(fmt.Sprint(place, "/", seed), func(t *testing.T) {
				e := newLinkHolder(newSeededScene(t, seed+1, 3, func(p *plan) { p.followerCommit = keyOnAll }))
				e.stages = []stage.Custom{counterStage(t, place)}
				s := e.begin()
				c := e.open(s[0])
				c.create("/n").succeeds()
				e.kill(s[1])
				for value := 1; value < 20; value += 2 {
					e.hold(s[0], "Ack")
					c.set("/n", strconv.Itoa(value)).succeeds()
					next := c.set("/n", strconv.Itoa(value+1))
					e.pass(sceneTick / 10)
					e.release(false)
					next.succeeds()
				}
			})
		}
	}
}
