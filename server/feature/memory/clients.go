package memory

import (
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	// usedUpBytes is the free memory below which the limit counts as used up. A session with a TLS connection needs about that much.
	usedUpBytes = 25 << 10
	// evictionShown is how long a connection that was closed for its watches is reported. A client that is closed again returns sooner.
	evictionShown = time.Minute
)

// ClientFindings reports watches or sessions that are near or at the limit, and names the client that is responsible, if there is one. m is
// nil if there is no limit. now is in monotonic microseconds.
func ClientFindings(m *stage.ClientMemory, now int64) (findings []feature.Finding) {
	if m == nil {
		return nil
	}
	for _, p := range []pressure{pressureOn(m, "watch", "watches", &m.Watches, &m.Sessions),
		pressureOn(m, "session", "sessions", &m.Sessions, &m.Watches)} {
		if p.largest != nil || p.free < m.Limit/10 {
			findings = append(findings, p.finding())
		}
	}
	if e := m.Evicted.Load(); e != nil && now-e.At < evictionShown.Microseconds() {
		findings = append(findings, feature.Finding{
			Code: "watcher_disconnected", Degraded: true, Next: fmt.Sprint("troupe cli who ", e.Client.Session), Text: fmt.Sprintf(
				"the client %s (session %v) was disconnected with watches on %d paths, because the watches restored after a reconnect exceed %s; "+
					"it keeps its session and locks, and may be disconnected again: fix the client or raise the limit",
				e.Client.Address, e.Client.Session, e.Client.Count, e.Setting),
		})
	}
	return findings
}

// pressure is the state of the memory of either watches or sessions.
type pressure struct {
	kind, plural      string
	limit, used, free int64
	largest           *stage.MemoryHolder // nil unless it is near its share
}

func pressureOn(m *stage.ClientMemory, kind, plural string, use, other *stage.MemoryUse) pressure {
	p := pressure{kind: kind, plural: plural, limit: m.Limit, used: use.Bytes.Load()}
	p.free = m.Allowance(p.used, other)
	// The other kind may have shrunk since the stage published its client. Without an address, the connection has just closed.
	if h := use.Largest.Load(); h != nil && h.Address != "" && stage.NearAllowance(h.Bytes, p.free) {
		p.largest = h
	}
	return p
}

func (p pressure) finding() feature.Finding {
	f, state := feature.Finding{Code: p.kind + "_memory_low", Degraded: true}, "will soon be"
	h, usedUp := p.largest, p.free < usedUpBytes
	if usedUp || h != nil && h.Full {
		f.Code, state = p.kind+"_memory_full", "are"
	}
	used := text.FormatSize(p.used)
	limit := text.FormatSize(p.limit)
	if h == nil || h.Bytes < p.used/10 { // no single client is the cause
		f.Text = fmt.Sprintf("the %s of all clients take %s of memory (maxClientMemory: %s), so new %s %s refused: raise the limit",
			p.plural, used, limit, p.plural, state)
		return f
	}
	holds := "the address " + h.Address + " has opened " + text.Plural(h.Count, "session")
	refused := "its new " + p.plural
	switch {
	case h.Session != 0:
		holds = fmt.Sprintf("the client %s (session %v) has watches on %d paths", h.Address, h.Session, h.Count)
		f.Next = fmt.Sprint("troupe cli who ", h.Session)
	case h.Count == 0:
		holds = fmt.Sprintf("the address %s has resumed sessions", h.Address)
	}
	if usedUp && h.Session == 0 {
		refused = "new sessions from every address"
	}
	f.Text = fmt.Sprintf("%s, which take %s of memory (all %s: %s; maxClientMemory: %s), so %s %s refused: fix the client or raise the limit",
		holds, text.FormatSize(h.Bytes), p.plural, used, limit, refused, state)
	return f
}

// ClientMetrics returns the gauges of the memory of watches and sessions. There are none if m is nil.
func ClientMetrics(m *stage.ClientMemory) []prometheus.Collector {
	if m == nil {
		return nil
	}
	gauge := func(name, help string, value func() int64) prometheus.Collector {
		o := prometheus.GaugeOpts{Namespace: feature.Namespace, Name: name, Help: help}
		return prometheus.NewGaugeFunc(o, func() float64 { return float64(value()) })
	}
	return []prometheus.Collector{
		gauge("watch_memory_bytes", "Estimated memory of this server's watches.", m.Watches.Bytes.Load),
		gauge("session_memory_bytes", "Estimated memory of all sessions and of this server's connections.", m.Sessions.Bytes.Load),
		gauge("client_memory_limit_bytes", "Limit for the memory of watches and sessions (maxClientMemory).", func() int64 { return m.Limit }),
	}
}
