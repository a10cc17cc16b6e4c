package words

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
)

// writesCommand reports the latency breakdown of writes.
var writesCommand = command{run: runWrites, Info: Info{
	Names: []string{"slow_writes"}, idle: true,
	Help: "The slowest writes of the last few minutes, with the time that each spent in each part of the server.",
}}

// zxidsArgument selects specific transactions to report instead of the slowest ones.
const (
	zxidsArgument = "zxid"
	maxZxids      = 100
)

type writesResult struct {
	Writes []writeReport `json:"writes"` // slowest first, or in request order if zxids were given
}

// writeReport is the latency breakdown of one write. The Time field is the transaction's Unix time in milliseconds. The entries of
// Parts are in microseconds and add up to Total. The Whole field is false if the write came from a client of another server, or if it
// shared a batch with a slower write. In both cases the session, operation and path are unknown, as is the time spent before and after
// the pipeline stages.
type writeReport struct {
	Time      int64  `json:"time"`
	Session   string `json:"session"`
	Operation string `json:"operation"`
	Path      string `json:"path"`
	Zxid      string `json:"zxid"`
	Whole     bool   `json:"whole"`
	Total     int64  `json:"total_us"`
	Parts     fields `json:"parts_us"`
	// Stages has the microseconds that custom stages have taken on any member, by stage id. They are included in Parts.
	Stages map[string]int64 `json:"stages_us,omitempty"`
	Result string           `json:"result,omitempty"` // the error of a failed write, whose zxid is 0x0
}

func runWrites(env *Environment, a url.Values) (commandResult, error) {
	timeline := &env.Runtime.Metrics.Timeline
	if !a.Has(zxidsArgument) {
		return writesResult{writeReports(env, timeline.Slowest())}, nil
	}
	zxids, err := parseZxids(a.Get(zxidsArgument))
	if err != nil {
		return nil, err
	}
	return writesResult{writeReports(env, timeline.Ways(zxids))}, nil
}

func writeReports(env *Environment, ways []timeline.Way) []writeReport {
	var holds []timeline.Hold
	if len(ways) > 0 {
		holds = env.StageHolds()
	}
	reports := make([]writeReport, 0, len(ways))
	for _, w := range ways {
		r := writeReport{Time: w.Time, Path: w.Path, Zxid: w.Zxid.String(), Whole: w.Whole, Total: w.Total}
		if w.Whole {
			r.Session, r.Operation = w.Session.String(), w.Op.String()
			r.Stages = stageTimes(w, holds)
		}
		if w.Err != messages.ErrOK {
			r.Result = w.Err.Error()
		}
		for part, us := range w.Parts {
			r.Parts = append(r.Parts, field{timeline.Part(part).String(), us})
		}
		reports = append(reports, r)
	}
	return reports
}

// stageTimes returns the longest hold of a write by each stage. A hold that exceeds the write is that of another one with the same xid.
func stageTimes(w timeline.Way, holds []timeline.Hold) map[string]int64 {
	times := map[string]int64{}
	for _, h := range holds {
		if h.Session == w.Session && h.Xid == w.Xid && h.Us <= w.Total {
			times[h.Stage] = max(times[h.Stage], h.Us)
		}
	}
	return times
}

func parseZxids(text string) (zxids []messages.Zxid, err error) {
	names := strings.Split(text, ",")
	if len(names) > maxZxids {
		return nil, fmt.Errorf("%s: got %d zxids, at most %d are allowed", zxidsArgument, len(names), maxZxids)
	}
	for _, name := range names {
		z, err := strconv.ParseUint(name, 0, 64)
		if err != nil || z == 0 {
			return nil, fmt.Errorf("invalid %s %q: expected comma-separated zxids, for example 0x100000002", zxidsArgument, name)
		}
		zxids = append(zxids, messages.Zxid(z))
	}
	return zxids, nil
}
