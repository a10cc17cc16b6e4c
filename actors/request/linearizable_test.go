package request

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
)

// linearizableBatch returns a batch for session 7, marked as if its client had enabled linearizable reads.
func linearizableBatch(ops ...messages.OpCode) (items []messages.Request) {
	for i, op := range ops {
		items = append(items, messages.Request{Conn: 1, Session: 7, Xid: int32(i), Op: op, Fresh: true, Body: []byte("body")})
	}
	return items
}

func newMember() *Processor {
	p := newProcessor(7)
	p.InEnsemble(1000)
	p.bound[7] = 1
	return p
}

// The reads of one batch share one confirmation request, which carries only the fields that the leader needs.
func TestLinearizableReadsOfABatchAskOnce(t *testing.T) {
	p := newMember()
	p.Requests(linearizableBatch(messages.OpPing, messages.OpGetData, messages.OpExists, messages.OpSetData, messages.OpGetData))
	commits, preps, _ := sent(t, p)
	if len(commits) != 5 || commits[1].Ticket == 0 || string(commits[1].Body) != "body" {
		t.Fatalf("the commits got %v", commits)
	}
	for i, waits := range []bool{false, true, false, true, false} {
		if (commits[i].Ticket != 0) != waits {
			t.Errorf("request %d has id %d", i, commits[i].Ticket)
		}
	}
	if len(preps) != 2 || preps[0].Ticket != commits[1].Ticket || preps[0].Body != nil ||
		!preps[0].Fresh || preps[1].Op != messages.OpSetData {
		t.Errorf("prep got %v", preps)
	}
	p.Requests(linearizableBatch(messages.OpGetData))
	if _, preps, _ = sent(t, p); len(preps) != 1 {
		t.Error("the next batch came later and needs a proof of its own")
	}
}

func TestOnlyReadsOfMembersAskForAProof(t *testing.T) {
	alone, member := newProcessor(7), newMember()
	alone.bound[7] = 1
	for _, c := range []struct {
		name  string
		p     *Processor
		items []messages.Request
		want  int
	}{
		{"a server that runs alone", alone, linearizableBatch(messages.OpGetData), 0},
		{"without the option", member, []messages.Request{{Conn: 1, Session: 7, Op: messages.OpGetData}}, 0},
		{"what shows no state", member, linearizableBatch(messages.OpPing, messages.OpWhoAmI, messages.OpSetWatches, messages.OpAddWatch), 0},
		{"a read", member, linearizableBatch(messages.OpMultiRead), 1},
	} {
		c.p.Requests(c.items)
		if _, preps, _ := sent(t, c.p); len(preps) != c.want {
			t.Errorf("%s: prep got %v", c.name, preps)
		}
	}
}

func TestReadOnlyServerRejectsLinearizableReads(t *testing.T) {
	p := newMember()
	p.ReadOnly(newLocalSessions())
	p.Requests(linearizableBatch(messages.OpGetData))
	commits, preps, out := sent(t, p)
	completed := actortest.Sent[*messages.Completions](out, messages.SlotCommit)
	if len(commits) != 1 || len(preps) != 0 || len(completed) != 1 || completed[0].Items[0].Err != messages.ErrNotReadOnly {
		t.Errorf("commit %v, prep %v, completed %v", commits, preps, completed)
	}
}

// The leader's stages would take a Keeper operation without its body for a malformed one.
func TestLinearizableListingAsksWithKnownOperation(t *testing.T) {
	p := newMember()
	p.Requests(linearizableBatch(messages.OpListWithOptions))
	commits, preps, _ := sent(t, p)
	if len(commits) != 1 || commits[0].Op != messages.OpListWithOptions || len(preps) != 1 || !preps[0].Op.Known() || !preps[0].Fresh {
		t.Errorf("the commit processor got %v, and prep got %v", commits, preps)
	}
}
