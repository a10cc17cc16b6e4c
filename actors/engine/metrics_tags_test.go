package engine

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func TestEveryMetricIsDeclared(t *testing.T) {
	counter := reflect.TypeFor[Counter]()
	summary := reflect.TypeFor[Summary]()
	named := []reflect.Type{counter, summary, reflect.TypeFor[atomic.Int64]()}
	keyed := []reflect.Type{counter, summary, reflect.TypeFor[SummarySet]()}
	validKeys := regexp.MustCompile(`^(\w+(,detailed)?( |$))*$`)
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Metrics]()) {
		name := f.Tag.Get("metric")
		keys := f.Tag.Get("mntr")
		unit := f.Tag.Get("unit")
		switch {
		case f.Anonymous, !f.IsExported(), name == "-" && keys == "":
		case name == "" && keys == "":
			t.Errorf("%s needs the tag metric or mntr; see the comment of Metrics", f.Name)
		case name == "-":
			t.Errorf(`%s: metric:"-" hides the tag mntr; remove one of them`, f.Name)
		case name != "" && !slices.Contains(named, f.Type), keys != "" && !slices.Contains(keyed, f.Type):
			t.Errorf("%s: its tags cannot export a %v", f.Name, f.Type)
		case (name == "") != (f.Tag.Get("help") == ""):
			t.Errorf("%s needs both of the tags metric and help, or neither", f.Name)
		case !validKeys.MatchString(keys):
			t.Errorf("%s has the invalid keys %q", f.Name, keys)
		case unit != "" && unit != "us" && unit != "ms":
			t.Errorf("%s has the unit %q, want us or ms", f.Name, unit)
		case name != "" && strings.Contains(name, "_seconds") != (unit != ""):
			t.Errorf("%s: a time needs both a unit and _seconds in its name", f.Name)
		}
	}
}

func TestMetricFieldsReadTheTags(t *testing.T) {
	m := newMetrics()
	fields := MetricFields[Summary]()
	find := func(s *Summary) MetricField[Summary] {
		f := fields[slices.IndexFunc(fields, func(f MetricField[Summary]) bool { return f.Of(m) == s })]
		f.Help = ""
		f.index = nil
		return f
	}
	for s, want := range map[*Summary]MetricField[Summary]{
		&m.FsyncTime: {Name: "fsync_seconds", PerSecond: 1_000_000, PerMillisecond: 1000,
			MntrKeys: []MntrKey{{"fsynctime", false}, {"sync_processor_queue_flush_time_ms", true}}},
		&m.SnapshotTime: {Name: "snapshot_seconds", PerSecond: 1000, PerMillisecond: 1, MntrKeys: []MntrKey{{"snapshottime", false}}},
		&m.NodeCreatedWatches: {Name: "watches_fired", Label: "event", LabelValue: "created", PerSecond: 1, PerMillisecond: 1,
			MntrKeys: []MntrKey{{"node_created_watch_count", false}}},
		&m.SyncQueue: {PerSecond: 1, PerMillisecond: 1, MntrKeys: []MntrKey{{"sync_processor_queue_size", false}}},
	} {
		if got := find(s); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
