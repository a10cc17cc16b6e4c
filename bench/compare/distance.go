//go:build unix

package compare

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// This file times the steps of a session while the links between the members are delayed.

const (
	// A relay's own cost would distort a shorter round trip. The two round trips of a close must fit into the client's timeout of 1 s.
	minRoundTrip, maxRoundTrip = time.Millisecond, 400 * time.Millisecond
	// minSessions is the number of sessions that are timed even if they take longer than a measurement.
	minSessions = 5
	// goalRoundTripMS is the shortest round trip to which the goals apply. Below it, the disk takes a large share of the time.
	goalRoundTripMS = 20
)

// These start the names of the rows for a client of a follower, and for one of the leader.
const atFollower, atLeader = "distant follower: ", "distant leader: "

// visitor is a client that performs the sessionSteps.
type visitor struct {
	client.Client
	cfg     load.Config
	address string
}

// sessionStep is one row. Its goal applies to a follower, and counts round trips. The function prepare, if any, is not timed.
type sessionStep struct {
	name        string
	goal        float64
	prepare, do func(*visitor) error
}

// The reconnect precedes the requests, because a member that lags behind a reply would refuse the client.
var sessionSteps = []sessionStep{
	{name: "new session", goal: 1.2, do: (*visitor).connect},
	{name: "reconnect", goal: 1.2, prepare: (*visitor).moveAway, do: (*visitor).connect},
	{name: "write", goal: 1.2, do: func(v *visitor) error { return v.set(-1, wire.CodeOK) }},
	{name: "rejected write", goal: 1.2, do: func(v *visitor) error { return v.set(math.MaxInt32, int32(messages.ErrBadVersion)) }},
	{name: "sync", goal: 1.2, do: func(v *visitor) error { return v.Sync(v.path(), v.cfg.ReplyTimeout) }},
	{name: "close", goal: 1.2, do: func(v *visitor) error { return v.call(wire.OpClose, nil, wire.CodeOK) }},
}

// time performs the step, and returns its duration in milliseconds.
func (s sessionStep) time(v *visitor) (float64, error) {
	if s.prepare != nil {
		if err := s.prepare(v); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	err := s.do(v)
	return time.Since(began).Seconds() * 1000, err
}

func (v *visitor) path() string { return v.cfg.Keys.Root + "/distant" }

func (v *visitor) connect() error { return v.Dial(v.address, v.cfg.ReplyTimeout) }

// moveAway resumes the session on the second server, which is another follower, and disconnects from it.
func (v *visitor) moveAway() error {
	v.hangUp()
	defer v.hangUp()
	return v.Dial(v.cfg.Servers[1], v.cfg.ReplyTimeout)
}

func (v *visitor) hangUp() {
	if v.IsOpen() {
		v.HangUp()
	}
}

func (v *visitor) set(version, want int32) error {
	return v.call(wire.OpSet, func(b []byte) []byte {
		b = wire.AppendString(wire.AppendString(b, v.path()), "value")
		return binary.BigEndian.AppendUint32(b, uint32(version))
	}, want)
}

func (v *visitor) call(op wire.Op, record func([]byte) []byte, want int32) error {
	code, _, err := v.Call(op, v.cfg.ReplyTimeout, record)
	if err == nil && code != want {
		err = fmt.Errorf("the reply to %s has the code %d, want %d", op, code, want)
	}
	return err
}

func distanceRows(groups ...string) (rows []reportRow) {
	for _, group := range groups {
		for _, step := range sessionSteps {
			rows = append(rows, reportRow{measure: group + step.name, unit: "ms", lower: true})
		}
	}
	return rows
}

// distance measures the selected groups of rows, if the links are delayed.
func (c *comparer) distance(ctx context.Context, servers *subject.Servers, round int) error {
	for _, group := range []string{atFollower, atLeader} {
		rows := distanceRows(group)
		if !slices.ContainsFunc(rows, func(row reportRow) bool { return c.selected[row.measure] }) {
			continue
		}
		var times [][]float64
		var foreign float64
		measure := func(cfg load.Config) (err error) {
			address := cfg.Servers[0]
			if group == atLeader {
				address = cfg.Servers[len(cfg.Servers)-1]
			}
			if err := warmUpSessions(ctx, cfg, address, c.cfg.MeasureWarmup); err != nil {
				return err
			}
			began := time.Now()
			meter := machine.StartMeter()
			times, err = timeSessions(ctx, cfg, address, c.cfg.Measure, minSessions)
			foreign = meter.Stop().Seconds() / time.Since(began).Seconds()
			return err
		}
		what := fmt.Sprintf("round %d, %s, %ssessions", round, servers.Subject.Name, group)
		if err := c.again(ctx, what, func() error { return c.underOneLeader(ctx, servers, group+"sessions", measure) }); err != nil {
			return err
		}
		for i, row := range rows {
			c.addSample(Sample{
				Measure: row.measure, Subject: servers.Subject.Name, Round: round,
				Value: figure.Of(times[i]).Median, Values: times[i], ForeignCores: foreign,
			})
		}
	}
	return nil
}

// warmUpSessions creates the node that the sessions write, and runs them for a while.
func warmUpSessions(ctx context.Context, cfg load.Config, address string, duration time.Duration) error {
	v := &visitor{Client: client.Client{Access: cfg.Access}, cfg: cfg, address: address}
	if err := v.connect(); err != nil {
		return err
	}
	err := v.Mkdir(v.path(), cfg.ReplyTimeout)
	v.Close()
	if err == nil {
		_, err = timeSessions(ctx, cfg, address, duration, 0)
	}
	return err
}

// timeSessions runs one session after another on a server. It returns the milliseconds that each of the sessionSteps took.
func timeSessions(ctx context.Context, cfg load.Config, address string, duration time.Duration, minCount int) ([][]float64, error) {
	times := make([][]float64, len(sessionSteps))
	for end := time.Now().Add(duration); len(times[0]) < minCount || time.Now().Before(end); {
		v := &visitor{Client: client.Client{Access: cfg.Access}, cfg: cfg, address: address}
		for i, step := range sessionSteps {
			ms, err := step.time(v)
			if err := cmp.Or(err, ctx.Err()); err != nil {
				v.hangUp()
				return nil, fmt.Errorf("%s on %s: %w", step.name, address, err)
			}
			times[i] = append(times[i], ms)
		}
		v.hangUp()
	}
	return times, nil
}

// distanceGoals returns the goals for a follower's client. Only with three members are a follower and the leader a quorum.
func (c *Comparison) distanceGoals() (goals []Goal) {
	if c.Ensemble != 3 || c.RoundTripMS < goalRoundTripMS {
		return nil
	}
	for _, step := range sessionSteps {
		goals = append(goals, c.own(atFollower+step.name, "round trips", c.RoundTripMS).atMost(step.goal))
	}
	return goals
}
