package words

import (
	"bytes"
	"fmt"
	"net/url"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
)

// mntrCommand gives the numbers that monitoring of ZooKeeper reads. What doesn't exist here has no key: a 0 would say that it
// never happens. /metrics has what is Troupe's own.
var mntrCommand = command{run: runMntr, Info: Info{
	word: "mntr", Names: []string{"monitor", "mntr"},
	Help: "The monitoring metrics that ZooKeeper reports.",
}}

type mntrResult struct {
	fields
	namespaces map[int]string // by the index of a field
}

func runMntr(env *Environment, _ url.Values) (commandResult, error) {
	numbers, err := env.gauges()
	if err != nil {
		return nil, err
	}
	f := fields{{"version", env.Build.Text}, {"server_state", env.State()}}
	if s, ok := env.member(); ok {
		f = append(f, field{"peer_state", s.State.String() + " - " + s.Phase.String()})
	}
	f = append(append(f, numbers...), env.mntrKeeper()...)
	sources := env.mntrSources()
	for _, k := range mntrCounters {
		f = append(f, field{k.key, k.value(sources)})
	}
	for _, k := range mntrSummaries {
		all, _ := k.read(sources.Metrics)
		f = append(f, summaryFields(k.key, all, k.detailed, k.unit)...)
	}
	namespaces := map[int]string{}
	for _, k := range mntrSets {
		for key, s := range k.of(sources.Metrics).Each() {
			for _, one := range summaryFields(key+"_"+k.key, s.Values(), k.detailed, k.unit) {
				namespaces[len(f)] = key
				f = append(f, one)
			}
		}
	}
	for _, n := range env.namespaceNumbers() {
		namespaces[len(f)] = n.namespace
		f = append(f, n.field())
	}
	f = append(f, stageFields(custom.BoardOf(env.Runtime))...)
	return mntrResult{f, namespaces}, nil
}

func (env *Environment) mntrSources() mntrSources {
	status, _ := env.Ensemble()
	return mntrSources{env.Runtime.Metrics, &status}
}

// gauges are the numbers that rise and fall.
func (env *Environment) gauges() (fields, error) {
	facts := env.Tree()
	watches, err := env.Watches(false)
	if err != nil {
		return nil, err
	}
	m, l := env.Runtime.Metrics, env.latencies()
	open, limit := feature.OpenFiles()
	return append(fields{
		{"ephemerals_count", facts.Ephemerals},
		{"num_alive_connections", env.Runtime.Conns.Len()},
		{"avg_latency", l.avg},
		{"outstanding_requests", max(env.Runtime.Outstanding(), 0)},
		{"outstanding_tls_handshake", env.TLSHandshakes()},
		{"znode_count", facts.Nodes},
		{"global_sessions", facts.Sessions},
		{"last_client_response_size", m.LastResponseSize.Load()},
		{"packets_sent", m.PacketsSent.Load()},
		{"packets_received", m.PacketsReceived.Load()},
		{"max_client_response_size", m.MaxResponseSize.Load()},
		{"connection_drop_probability", decimal(m.DropProbability())},
		{"watch_count", watches.All},
		{"auth_failed_count", m.AuthFailed.Load()},
		{"min_latency", l.min},
		{"max_latency", l.max},
		{"max_file_descriptor_count", limit},
		{"approximate_data_size", facts.Bytes},
		{"open_file_descriptor_count", open},
		{"local_sessions", m.LocalSessions.Load()},
		{"uptime", env.Uptime().Milliseconds()},
		{"min_client_response_size", m.MinResponseSize.Load()},
	}, env.mntrMember()...), nil
}

func (env *Environment) namespaceNumbers() (list []namespaceNumber) {
	if v := env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) { list = quotaNumbers(t) })
	}
	return append(list, quotaErrors(env.Runtime.Metrics.QuotaRejected.Load())...)
}

func (r mntrResult) text(w *bytes.Buffer) {
	for _, f := range r.fields {
		fmt.Fprintf(w, "zk_%s\t%v\n", text.Printable(f.key), f.value)
	}
}

// summaryFields gives a summary's numbers under ZooKeeper's names.
func summaryFields(key string, v engine.SummaryValues, detailed bool, unit int64) fields {
	f := fields{
		{"avg_" + key, decimal(v.Avg / float64(unit))}, {"min_" + key, v.Min / unit}, {"max_" + key, v.Max / unit},
		{"cnt_" + key, v.Count}, {"sum_" + key, v.Sum / unit},
	}
	if detailed {
		f = append(f, field{"p50_" + key, v.P50 / unit}, field{"p95_" + key, v.P95 / unit},
			field{"p99_" + key, v.P99 / unit}, field{"p999_" + key, v.P999 / unit})
	}
	return f
}
