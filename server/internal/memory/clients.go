package memory

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/feature"
)

// ClientFindings names the clients whose watches or sessions are near or at their share of the limit. m is nil if there is no limit.
func ClientFindings(m *stage.ClientMemory) (findings []feature.Finding) {
	if m == nil {
		return nil
	}
	add := func(kind, what, holds, next string, h *stage.MemoryHolder, use *stage.MemoryUse) {
		code, state := "_memory_low", "will soon be"
		if h.Full {
			code, state = "_memory_full", "are"
		}
		findings = append(findings, feature.Finding{Code: kind + code, Degraded: true, Next: next, Text: fmt.Sprintf(
			"%s, which take %s of memory (all %s: %s; maxClientMemory: %s), so its new %s %s refused: fix the client or raise the limit",
			holds, messages.FormatSize(h.Bytes), what, messages.FormatSize(use.Bytes.Load()), messages.FormatSize(m.Limit), what, state)})
	}
	if h := m.Watches.Largest.Load(); h != nil && h.Address != "" { // without an address, the connection has just closed
		holds := fmt.Sprintf("the client %s (session %v) has watches on %d paths", h.Address, h.Session, h.Count)
		add("watch", "watches", holds, fmt.Sprint("troupe cli who ", h.Session), h, &m.Watches)
	}
	if h := m.Sessions.Largest.Load(); h != nil {
		holds := fmt.Sprintf("the address %s has opened %d sessions", h.Address, h.Count)
		add("session", "sessions", holds, "troupe cli top -group address", h, &m.Sessions)
	}
	return findings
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
