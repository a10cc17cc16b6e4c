package locktest

import (
	"strings"
	"testing"
	"time"
)

// held returns a hold that was requested at time 1 and has no writes.
func held(lock string, token int64, began, alive time.Duration) *Hold {
	return &Hold{Lock: lock, Contender: int(token), Token: token, Requested: 1, Began: began, Alive: alive, Finished: true}
}

func (h *Hold) reading() *Hold                     { h.Shared = true; return h }
func (h *Hold) lost() *Hold                        { h.Lost = true; return h }
func (h *Hold) requestedAt(at time.Duration) *Hold { h.Requested = at; return h }

func (h *Hold) writing(sent time.Duration, outcome Outcome) *Hold {
	h.Writes = append(h.Writes, Write{Sent: sent, Returned: sent + 1, Outcome: outcome})
	return h
}

// expect fails the test unless err contains want, or is nil if want is "".
func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("the check returned %v, want %q", err, want)
	}
}

func TestCheckFindsViolations(t *testing.T) {
	for _, test := range []struct {
		name    string
		holds   []*Hold
		applied []string // in their order
		want    string   // a part of the error; "" if the history is valid
	}{
		{"consecutive holds", []*Hold{held(mutex, 2, 30, 40), held(mutex, 1, 10, 20)}, nil, ""},
		{"different locks", []*Hold{held(mutex, 2, 10, 40), held(election, 1, 20, 30)}, nil, ""},
		{"two holders", []*Hold{held(mutex, 1, 10, 31), held(mutex, 2, 30, 40)}, nil, "too many holders"},
		{"two leaders", []*Hold{held(election, 1, 10, 90), held(election, 2, 30, 40)}, nil, "too many holders"},
		{"a hold that was never seen alive", []*Hold{held(mutex, 2, 10, 40), held(mutex, 1, 30, 0)}, nil, ""},
		{"two readers", []*Hold{held(rwMutex, 2, 10, 40).reading(), held(rwMutex, 1, 20, 30).reading()}, nil, ""},
		{"a writer during a read", []*Hold{held(rwMutex, 1, 10, 40).reading(), held(rwMutex, 2, 20, 30)}, nil, "too many holders"},
		{"a reader during a write", []*Hold{held(rwMutex, 1, 10, 40), held(rwMutex, 2, 20, 30).reading()}, nil, "too many holders"},
		{"two leases at a time", []*Hold{held(semaphore, 2, 10, 90), held(semaphore, 1, 20, 30), held(semaphore, 3, 40, 50)}, nil, ""},
		{"three leases", []*Hold{held(semaphore, 1, 10, 90), held(semaphore, 2, 20, 45), held(semaphore, 3, 40, 50)}, nil, "too many"},

		{"a lower token", []*Hold{held(mutex, 2, 10, 20), held(mutex, 1, 30, 40)}, nil, "did not grow"},
		{"a repeated token", []*Hold{held(mutex, 1, 10, 20), held(mutex, 1, 30, 40)}, nil, "did not grow"},
		{"a reader's token below a writer's", []*Hold{held(rwMutex, 2, 10, 20), held(rwMutex, 1, 30, 40).reading()}, nil, "did not grow"},
		{"a writer's token below a reader's", []*Hold{held(rwMutex, 2, 10, 20).reading(), held(rwMutex, 1, 30, 40)}, nil, "did not grow"},
		{"a later lease with a lower token", []*Hold{held(semaphore, 2, 10, 20), held(semaphore, 1, 30, 40).requestedAt(15)}, nil, "not grow"},

		{
			"a late write before the next hold", []*Hold{held(mutex, 1, 10, 20).writing(25, Accepted), held(mutex, 2, 30, 40)},
			[]string{"mutex-1-0-"}, "",
		},
		{"a refused stale write", []*Hold{held(mutex, 1, 10, 20).writing(35, Refused), held(mutex, 2, 30, 40)}, nil, ""},
		{
			"a stale write", []*Hold{held(mutex, 1, 10, 20).writing(50, Accepted), held(mutex, 2, 30, 40)},
			[]string{"mutex-1-0-"}, "sent after the next hold began",
		},
		{
			"a delayed write without a reply",
			[]*Hold{held(mutex, 1, 10, 20).writing(12, Accepted).writing(15, Unknown), held(mutex, 2, 30, 40).writing(35, Accepted)},
			[]string{"mutex-1-0-", "mutex-2-0-", "mutex-1-1-"}, "after a write of the next holder",
		},
		{
			"a delayed first write", []*Hold{held(mutex, 1, 10, 20).writing(15, Unknown), held(mutex, 2, 30, 40).writing(35, Accepted)},
			[]string{"mutex-2-0-", "mutex-1-0-"}, "after a write of the next holder",
		},
		{"a lost write", []*Hold{held(mutex, 1, 10, 20).writing(15, Accepted)}, nil, "missing"},
		{"a refused write that was applied", []*Hold{held(mutex, 1, 10, 20).writing(25, Refused)}, []string{"mutex-1-0-"}, "but applied"},
		{"a hold without its node", []*Hold{held(mutex, 1, 10, 20).writing(15, Refused)}, nil, "outlived its node"},
	} {
		t.Run(test.name, func(t *testing.T) {
			history := History{Holds: test.holds, Applied: map[string]int64{}}
			for position, name := range test.applied {
				history.Applied[name] = int64(position)
			}
			expect(t, history.Check(), test.want)
		})
	}
}

func TestCheckCoverageRejectsUneventfulHistories(t *testing.T) {
	var busy []*Hold
	for _, lock := range locks {
		busy = append(busy, held(lock, 1, 10, 20).writing(15, Accepted), held(lock, 2, 30, 40).writing(35, Accepted))
	}
	if err := (History{Holds: busy}).lockCoverage(); err == nil || !strings.Contains(err.Error(), "ineffective faults") {
		t.Errorf("without a lost hold: %v", err)
	}
	busy = append(busy, held(mutex, 3, 50, 60).lost().writing(70, Refused))
	if err := (History{Holds: busy}).lockCoverage(); err != nil {
		t.Errorf("with progress and a lost hold: %v", err)
	}
	if err := (History{Holds: busy[1:]}).lockCoverage(); err == nil || !strings.Contains(err.Error(), "no progress") {
		t.Errorf("with one contender for the mutex: %v", err)
	}
}
