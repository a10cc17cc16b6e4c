package trace

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/trace"
)

// barWidth is the number of characters that stand for a request's whole duration.
const barWidth = 20

// printer writes events as text or JSON, and to a file. Its buffers keep their first error, which flush returns.
type printer struct {
	out         *bufio.Writer
	notices     io.Writer
	json, steps bool
	file        *bufio.Writer // nil unless the trace is saved
	encoder     *msgpack.Encoder
	requests    int
	err         error
}

func (p *printer) saveTo(w io.Writer) {
	p.file = bufio.NewWriter(w)
	p.encoder = msgpack.NewEncoder(p.file)
	p.encoder.SetCustomStructTag("json")
	p.encoder.UseCompactInts(true)
}

func (p *printer) flush() error {
	p.err = cmp.Or(p.err, p.out.Flush())
	if p.file != nil {
		p.err = cmp.Or(p.err, p.file.Flush())
	}
	return p.err
}

func isRequest(e *trace.Event) bool { return e.Type == trace.Request || e.Type == trace.Waiting }

func (p *printer) print(e *trace.Event) {
	if !isRequest(e) && e.Text == "" {
		return
	}
	if p.file != nil {
		_ = p.encoder.Encode(e)
	}
	when := time.UnixMilli(e.Time).Format("15:04:05.000")
	if e.Type != trace.Request && (p.json || !isRequest(e)) { // scripts expect only answered requests in the JSON
		_ = p.flush() // keeps the order on a terminal
		fmt.Fprintf(p.notices, "%s  %s\n", when, text.Printable(cmp.Or(e.Text, describe(e))))
		return
	}
	p.requests++
	if p.json {
		_ = json.NewEncoder(p.out).Encode(e)
		return
	}
	fmt.Fprintf(p.out, "%s  %s\n", when, text.Printable(describe(e)))
	if p.steps {
		printSteps(p.out, e)
	}
}

// describe returns the line of a request, without its time.
func describe(e *trace.Event) string {
	request := e.Operation
	if e.PathHidden {
		request += " [hidden by an ACL]"
	} else if e.Path != "" {
		request += " " + e.Path
	}
	if e.OtherPaths > 0 {
		request += fmt.Sprintf(" and %d more", e.OtherPaths)
	}
	result := cmp.Or(e.Result, "unanswered")
	user := cmp.Or(strings.Join(e.Users, ","), "anonymous")
	line := fmt.Sprintf("%s  %s  %s  %s  %s  session %s", request, result, milliseconds(e.DurationUs), user, e.Address, e.Session)
	if e.Where != "" {
		line += "  " + e.Where
	}
	if e.Zxid != "" {
		line += "  zxid " + e.Zxid
	}
	return line
}

func milliseconds(us int64) string { return fmt.Sprintf("%.2f ms", float64(us)/1000) }

func printSteps(w io.Writer, e *trace.Event) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if len(e.Steps) > 0 {
		fmt.Fprintf(table, "  member\tactor\tmessage\t%10s\t%10s\n", "waiting", "working")
	}
	for _, s := range e.Steps {
		member, actor := fmt.Sprintf("server %d", s.Member), s.Actor
		if s.Member == 0 {
			member = "standalone"
		}
		if s.Peer != 0 && s.Actor == "learner handler" {
			actor += fmt.Sprintf(" for %d", s.Peer)
		} else if s.Peer != 0 {
			actor += fmt.Sprintf(" from %d", s.Peer)
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%10s\t%10s%s\n", member, text.Printable(actor), text.Printable(s.Message),
			milliseconds(s.WaitUs), milliseconds(s.WorkUs), bar(s, e.DurationUs))
	}
	_ = table.Flush()
	if e.Text != "" {
		fmt.Fprintf(w, "  incomplete: %s\n", text.Printable(e.Text))
	}
}

// bar draws a step that takes a visible part of its request. A step that ends after the reply has not delayed it.
func bar(s trace.Step, durationUs int64) string {
	width := func(us int64) int { return int(min(max(us*barWidth/max(durationUs, 1), 0), barWidth)) }
	if s.StartUs+s.WorkUs > durationUs {
		return "  (ends after the reply)"
	}
	if drawn := strings.Repeat("░", width(s.WaitUs)) + strings.Repeat("█", width(s.WorkUs)); drawn != "" {
		return "  " + strings.Repeat(" ", width(s.StartUs-s.WaitUs)) + drawn
	}
	return ""
}
