package admin_test

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/client"
)

const metricsFile = "testdata/metrics.yaml"

type metricSection struct {
	Title, Intro, Match string
	Notes, Types        map[string]string
}

// metric describes a family of series. Its kind is empty while it has only been declared.
type metric struct {
	kind, help string
	labels     []string
}

// useNamespace reads, writes and exceeds a quota, because a metric per namespace appears with its first event.
func useNamespace(t *testing.T, c *client.Client) {
	ctx := t.Context()
	for _, node := range [][2]string{
		{"/app"}, {"/zookeeper/quota/app"},
		{"/zookeeper/quota/app/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1"},
		{"/zookeeper/quota/app/zookeeper_stats", "count=0,bytes=0"},
	} {
		if _, err := c.Create(ctx, node[0], []byte(node[1]), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Create(ctx, "/app/a", nil, client.Persistent); !errors.Is(err, messages.ErrQuotaExceeded) {
		t.Fatalf("a node beyond the quota: %v", err)
	}
	if _, _, err := c.Get(ctx, "/app"); err != nil {
		t.Fatal(err)
	}
}

// metricsPage returns the body of metrics.md.
func metricsPage(t *testing.T, servers []*admin.Server) string {
	sections := readSections[metricSection](t, metricsFile)
	all, rows := allMetrics(t, servers, sections), make([][][]string, len(sections))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		m, section := all[name], 0
		if short, ok := strings.CutSuffix(name, "_total"); ok && m.help == name && all[short].kind == "counter" {
			continue // the introduction describes ZooKeeper 3.10's names
		}
		if strings.HasPrefix(name, "go_memstats_") {
			continue // the introduction names these internals of the runtime
		}
		for i, s := range sections {
			if s.Notes[name] != "" || s.Match != "" && regexp.MustCompile(s.Match).MatchString(name) {
				section = i
			}
		}
		if m.help == name {
			m.help = ""
		} else if first, _, cut := strings.Cut(m.help, ". "); cut && strings.HasPrefix(name, "go_") {
			m.help = first + "." // the rest is about the runtime's internals
		}
		meaning := strings.TrimSpace(escapeMarkdown(m.help) + " " + sections[section].Notes[name])
		if meaning == "" || section == 0 {
			t.Errorf("describe %s in %s", name, metricsFile)
		}
		rows[section] = append(rows[section], []string{codeList(name), m.kind, codeList(slices.Sorted(slices.Values(m.labels))...), meaning})
	}
	var b strings.Builder
	for i, s := range sections {
		writeSection(&b, s.Title, s.Intro, []string{"Metric", "Type", "Labels", "Meaning"}, rows[i])
	}
	checkMetricsInSource(t, b.String())
	return b.String()
}

// allMetrics waits until the servers have exported each metric that they declare or that has a note, unless a section gives its type.
func allMetrics(t *testing.T, servers []*admin.Server, sections []metricSection) map[string]metric {
	all := map[string]metric{"troupe_custom_admission_request_seconds": {}} // the stage registers it some time after the start
	var gatherers []prometheus.Gatherer
	for _, a := range servers {
		complete, restricted := a.Registries()
		gatherers = append(gatherers, complete, restricted)
		maps.Copy(all, declared(t, complete))
	}
	for _, s := range sections {
		for name, kind := range s.Types {
			all[name] = metric{kind, all[name].help, all[name].labels}
		}
		for name := range s.Notes {
			if _, ok := all[name]; !ok {
				all[name] = metric{}
			}
		}
	}
	await(t, func() (err error) {
		for _, g := range gatherers {
			err = errors.Join(err, gather(g, all))
		}
		for name, m := range all {
			if m.kind == "" {
				err = errors.Join(err, fmt.Errorf("no server exports %s: enable it in TestReference, or correct %s", name, metricsFile))
			}
		}
		return err
	})
	return all
}

func gather(g prometheus.Gatherer, into map[string]metric) error {
	families, err := g.Gather()
	for _, f := range families {
		m := metric{kind: strings.ToLower(f.GetType().String()), help: f.GetHelp()}
		for _, label := range f.GetMetric()[0].GetLabel() {
			m.labels = append(m.labels, label.GetName())
		}
		into[f.GetName()] = m
	}
	return err
}

// descText matches the text of a prometheus.Desc, which has no accessors.
var descText = regexp.MustCompile(`fqName: "(\w+)", help: ("(?:\\.|[^"])*").*variableLabels: \{(.*?)\}`)

// declared returns the metrics that a registry's collectors describe.
func declared(t *testing.T, r *prometheus.Registry) map[string]metric {
	all, descs := map[string]metric{}, make(chan *prometheus.Desc)
	go func() {
		defer close(descs)
		r.Describe(descs)
	}()
	for d := range descs {
		m := descText.FindStringSubmatch(d.String())
		if m == nil {
			t.Fatalf("unexpected format: %v", d)
		}
		help, err := strconv.Unquote(m[2])
		if err != nil {
			t.Fatal(err)
		}
		all[m[1]] = metric{help: help, labels: strings.FieldsFunc(m[3], func(r rune) bool { return r == ',' })}
	}
	return all
}

// checkMetricsInSource finds the metrics of disabled features and stages, and those of ZooKeeper that appear only after some event.
func checkMetricsInSource(t *testing.T, page string) {
	for _, name := range slices.Concat(
		inSource(t, `feature\.Namespace,\s+Name: +"(\w+)"`, ".."),
		inSource(t, `\.(?:Gauge|Histogram)\("(\w+)"`, "../stages"),
		inSource(t, `(?:\{\s*|name: )"(\w+)", [^"]`, "words/mntr.go", "words/mntr_member.go", "words/mntr_quota.go"),
		inSource(t, `mntr:"(\w+)`, "../../actors/engine/metrics.go"),
	) {
		if !strings.Contains(page, name+"`") {
			t.Errorf("the metric %s is missing from the reference: enable it in TestReference", name)
		}
	}
}
