//go:build unix

package scenario

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
)

// The steady scenarios: closed loops on existing keys, or on new ones.

// Read gets random keys.
func Read() load.Scenario {
	return load.Scenario{Name: "read", Title: "get of random keys", Prepare: Prepare, Load: func(p load.Part) load.Load {
		return load.NewWindow(p.Window, func(s *load.Session) { s.Get(p.Key()) })
	}}
}

// Write sets random keys to new values.
func Write() load.Scenario {
	return load.Scenario{Name: "write", Title: "set of random keys", Prepare: Prepare, Load: func(p load.Part) load.Load {
		return load.NewWindow(p.Window, func(s *load.Session) { s.Set(p.Key()) })
	}}
}

// Mixed gets random keys and sets some; readPercent is 0 to 100.
func Mixed(readPercent int) (load.Scenario, error) {
	if readPercent < 0 || readPercent > 100 {
		return load.Scenario{}, fmt.Errorf("invalid percentage of reads %d: must be 0 to 100", readPercent)
	}
	title := fmt.Sprintf("%d %% get, %d %% set of random keys", readPercent, 100-readPercent)
	return load.Scenario{Name: "mixed", Title: title, Definition: title, Prepare: Prepare, Load: func(p load.Part) load.Load {
		return load.NewWindow(p.Window, func(s *load.Session) {
			key := p.Key()
			if int(p.Random.Below(100)) < readPercent {
				s.Get(key)
			} else {
				s.Set(key)
			}
		})
	}}, nil
}

// Echo sends values to an echo server: the ceiling for window and sessions.
func Echo() load.Scenario {
	return load.Scenario{Name: "echo", Title: "frames returned by an echo server", HangUp: true, Load: func(p load.Part) load.Load {
		return load.NewWindow(p.Window, func(s *load.Session) { s.Echo(p.Random.Below(p.Keys)) })
	}}
}

// Idle holds sessions that only ping, three times within each timeout.
func Idle() load.Scenario {
	return load.Scenario{Name: "idle", Title: "sessions that do nothing but ping", Load: func(load.Part) load.Load { return &idle{} }}
}

// idle spreads the pings evenly over time instead of sending them in waves.
type idle struct {
	load.Quiet
	began time.Duration
	sent  int
}

// Tick sends the pings that are due.
func (i *idle) Tick(now time.Duration, sessions []*load.Session) {
	if i.began == 0 {
		i.began = now
	}
	interval := sessions[0].Timeout() / 3
	if interval <= 0 {
		return
	}
	due := int(int64(len(sessions)) * int64(now-i.began) / int64(interval))
	for ; i.sent <= due; i.sent++ { // the first ping is due at once, so that even a short run needs a reply
		sessions[i.sent%len(sessions)].Ping()
	}
}

// Churn opens sessions and closes each at once, over and over.
func Churn() load.Scenario {
	return load.Scenario{Name: "churn", Title: "sessions opened and closed at once", Load: func(load.Part) load.Load { return churn{} }}
}

type churn struct{ load.Quiet }

// Start closes the session.
func (churn) Start(s *load.Session) { s.Close() }

// Closed opens the next one.
func (churn) Closed(*load.Session) bool { return true }
