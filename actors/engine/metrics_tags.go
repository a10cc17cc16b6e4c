package engine

import (
	"reflect"
	"strings"
)

// MetricField is a field of Metrics that has the type T, with the contents of its tags.
type MetricField[T any] struct {
	Name, Help        string // empty if the field has no name of its own on the metrics page
	Label, LabelValue string
	MntrKeys          []MntrKey
	// Dividing a value by PerSecond or PerMillisecond converts a time to that unit. Both are 1 for other values.
	PerSecond, PerMillisecond int64
	index                     []int
}

// MntrKey is one of ZooKeeper's names for a metric.
type MntrKey struct {
	Name     string
	Detailed bool // a summary reports other percentiles in addition to the median
}

// Of returns the field in m.
func (f MetricField[T]) Of(m *Metrics) *T {
	return reflect.ValueOf(m).Elem().FieldByIndex(f.index).Addr().Interface().(*T)
}

// MetricFields returns the fields of Metrics that have the type T, except those with the tag metric:"-".
func MetricFields[T any]() (fields []MetricField[T]) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Metrics]()) {
		tag := field.Tag
		if field.Type != reflect.TypeFor[T]() || tag.Get("metric") == "-" {
			continue
		}
		f := MetricField[T]{Name: tag.Get("metric"), Help: tag.Get("help"), PerSecond: 1, PerMillisecond: 1, index: field.Index}
		f.Label, f.LabelValue, _ = strings.Cut(tag.Get("label"), "=")
		for key := range strings.FieldsSeq(tag.Get("mntr")) {
			name, detailed := strings.CutSuffix(key, ",detailed")
			f.MntrKeys = append(f.MntrKeys, MntrKey{name, detailed})
		}
		switch tag.Get("unit") {
		case "us":
			f.PerSecond = 1_000_000
			f.PerMillisecond = 1000
		case "ms":
			f.PerSecond = 1000
		}
		fields = append(fields, f)
	}
	return fields
}
