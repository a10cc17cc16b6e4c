//go:build unix

package failover

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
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
	// Window is the number of writes that a client sends together. A saved file may lack Window and Impact.
	Window int     `json:"window,omitempty"`
	Impact *Impact `json:"impact,omitempty"`
	// Messages counts the disconnects and rejections by server and cause.
	Messages []load.Message `json:"messages,omitempty"`
	// Disconnected counts the distinct clients that each server has lost, by its address. It is nil if a saved file lacks it.
	Disconnected map[string]int `json:"disconnected,omitzero"`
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
	// Disconnects counts the connections that these clients lost meanwhile.
	Disconnects int `json:"disconnects,omitempty"`
}

// maxPlainBreaks limits the notable outages without a disconnect. A busy machine causes many of them, but so can a change of leader.
const maxPlainBreaks = 3

// Notable returns the indexes of the outages that had a disconnect or had not ended, and of the three longest others, longest first.
func (f *Report) Notable() []int {
	var notable, plain []int
	for i, k := range f.Breaks {
		if k.Disconnects > 0 || k.Lasting {
			notable = append(notable, i)
		} else {
			plain = append(plain, i)
		}
	}
	longestFirst := func(a, b int) int { return cmp.Compare(f.Breaks[b].AllMS, f.Breaks[a].AllMS) }
	slices.SortStableFunc(plain, longestFirst)
	notable = append(notable, plain[:min(len(plain), maxPlainBreaks)]...)
	slices.SortStableFunc(notable, longestFirst)
	return notable
}

// Summary returns the result as lines of text: which clients were disconnected, and the longest pause.
func (f *Report) Summary() []string {
	var lines, clients []string
	for _, server := range slices.Sorted(maps.Keys(f.Disconnected)) {
		clients = append(clients, text.Plural(f.Disconnected[server], "client")+" of "+server)
	}
	if f.Disconnected != nil {
		lines = append(lines, "disconnected: "+cmp.Or(strings.Join(clients, ", "), "no client"))
	}
	notable := f.Notable()
	lines = append(lines, "longest pause: "+f.firstPause(notable))
	if len(clients) > 0 && len(notable) > 0 && f.Breaks[notable[0]].Disconnects == 0 {
		notable = slices.DeleteFunc(notable, func(i int) bool { return f.Breaks[i].Disconnects == 0 })
		lines = append(lines, "longest pause with a disconnect: "+f.firstPause(notable))
	}
	return lines
}

// firstPause describes the first of the outages with the given indexes.
func (f *Report) firstPause(indexes []int) string {
	if len(indexes) == 0 {
		return fmt.Sprintf("at most %.0f ms", f.ThresholdMS)
	}
	k := f.Breaks[indexes[0]]
	if k.Lasting {
		return fmt.Sprintf("at least %.0f ms, from %.1f s to the end of the run", k.AllMS, k.AtSeconds)
	}
	return fmt.Sprintf("%.0f ms at %.1f s", k.AllMS, k.AtSeconds)
}

func (l *Losses) text() string {
	return text.Plural(l.Disconnects, "disconnect") + ", " + text.Plural(l.FailedRequests, "failed request")
}

// WriteText writes the summary, the counts, and a line for each notable outage.
func (f *Report) WriteText(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintln(&b, strings.Join(f.Summary(), "\n"))
	if i := f.Impact; i != nil {
		fmt.Fprintf(&b, "surviving servers: %s\nkilled servers: %s\nwrong replies: %d\n", i.Surviving.text(), i.Killed.text(), i.WrongReplies)
	}
	ended := ""
	if f.Interrupted {
		ended = " (stopped early)"
	}
	fmt.Fprintf(&b, "\n%s performed %s writes in %.1f s%s; outages longer than %.0f ms: %d\n",
		text.Plural(f.Clients, "client"), figure.Count(float64(f.Writes)), f.Seconds, ended, f.ThresholdMS, len(f.Breaks))
	notable := f.Notable()
	for _, i := range notable {
		k := f.Breaks[i]
		nobody := "some client could always write"
		if k.NobodyMS > 0 {
			nobody = fmt.Sprintf("no client could write for %.0f ms", k.NobodyMS)
		}
		all := fmt.Sprintf("all clients recovered after %.0f ms", k.AllMS)
		if k.Lasting {
			all = fmt.Sprintf("some clients had not recovered when the run ended %.0f ms later", k.AllMS)
		}
		if k.Disconnects > 0 {
			all += "; " + text.Plural(k.Disconnects, "disconnect")
		}
		fmt.Fprintf(&b, "outage %d at %.1f s, %d of %d clients: %s, %s\n", i+1, k.AtSeconds, k.Clients, f.Clients, nobody, all)
	}
	if rest := len(f.Breaks) - len(notable); rest > 0 {
		fmt.Fprintf(&b, "%s without a disconnect; --json and --html list all\n", text.Plural(rest, "shorter outage"))
	}
	for _, m := range f.Messages {
		fmt.Fprintf(&b, "%s: %s\n", text.Plural(m.Count, "time"), m.Text)
	}
	if f.ServerVersion != "" {
		fmt.Fprintf(&b, "server: %s\n", summary.Server(f.ServerVersion, f.Servers))
	}
	_, err := io.WriteString(w, b.String())
	return err
}
