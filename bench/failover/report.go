//go:build unix

package failover

import (
	"fmt"
	"io"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages"
)

// Report is what happened while servers were killed, or were not.
type Report struct {
	Servers []string `json:"servers"`
	Began   string   `json:"began"` // RFC 3339, UTC
	Clients int      `json:"clients"`
	Seconds float64  `json:"seconds"`
	// ThresholdMS is the shortest gap between a client's writes that counts.
	ThresholdMS float64 `json:"threshold_ms"`
	Writes      int64   `json:"writes"` // acknowledged
	Breaks      []Break `json:"breaks,omitempty"`
	// StepSeconds is the length of each step of Course, which counts the
	// writes acknowledged in it.
	StepSeconds float64 `json:"step_seconds"`
	Course      []int64 `json:"course"`
	Interrupted bool    `json:"interrupted,omitempty"`
	// ServerVersion lists the distinct programs and versions of the servers. The command sets it if the servers report them.
	ServerVersion string `json:"server_version,omitempty"`
	// Window is the number of writes that a client sends together. Files of earlier releases have no Window and no Impact.
	Window int     `json:"window,omitempty"`
	Impact *Impact `json:"impact,omitempty"`
	// Messages counts the disconnects by server and cause.
	Messages []load.Message `json:"messages,omitempty"`
	load.Outcome
}

// Break is one outage.
type Break struct {
	// AtSeconds is when the last write before it was acknowledged to any of
	// the clients that it kept from writing, since the beginning.
	AtSeconds float64 `json:"at_seconds"`
	// NobodyMS is how long no client at all had a write acknowledged; 0 if
	// others could go on. AllMS is how long until every client had again.
	NobodyMS float64 `json:"nobody_ms"`
	AllMS    float64 `json:"all_ms"`
	// Clients counts those that were kept from writing. Lasting says that some
	// still were when time was up.
	Clients int  `json:"clients"`
	Lasting bool `json:"lasting,omitempty"`
}

// WriteText writes the report in lines, one for each outage.
func (f *Report) WriteText(w io.Writer) error {
	var b strings.Builder
	ended := ""
	if f.Interrupted {
		ended = " (stopped early)"
	}
	fmt.Fprintf(&b, "%s performed %s writes in %.1f s%s; outages longer than %.0f ms: %d\n",
		messages.Plural(f.Clients, "client"), figure.Count(float64(f.Writes)), f.Seconds, ended, f.ThresholdMS, len(f.Breaks))
	for i, k := range f.Breaks {
		nobody := "other clients could still write"
		if k.NobodyMS > 0 {
			nobody = fmt.Sprintf("no client could write for %.0f ms", k.NobodyMS)
		}
		all := fmt.Sprintf("all clients recovered after %.0f ms", k.AllMS)
		if k.Lasting {
			all = fmt.Sprintf("some clients had not recovered when the run ended %.0f ms later", k.AllMS)
		}
		fmt.Fprintf(&b, "outage %d at %.1f s, %d of %d clients: %s, %s\n", i+1, k.AtSeconds, k.Clients, f.Clients, nobody, all)
	}
	for _, m := range f.Messages {
		fmt.Fprintf(&b, "%s: %s\n", messages.Plural(m.Count, "time"), m.Text)
	}
	if i := f.Impact; i != nil {
		fmt.Fprintf(&b, "surviving servers: %d disconnects, %d failed requests\n", i.Surviving.Disconnects, i.Surviving.FailedRequests)
		fmt.Fprintf(&b, "killed servers: %d disconnects, %d failed requests\n", i.Killed.Disconnects, i.Killed.FailedRequests)
		fmt.Fprintf(&b, "wrong replies: %d\n", i.WrongReplies)
	}
	if f.ServerVersion != "" {
		fmt.Fprintf(&b, "server: %s\n", f.ServerVersion)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
