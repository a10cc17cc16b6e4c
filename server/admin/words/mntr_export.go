package words

import (
	"fmt"
	"math"
	"strconv"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Measurement is an mntr metric in the form in which ZooKeeper exports it to Prometheus. Times are in milliseconds.
type Measurement struct {
	Name    string
	Key     string // the namespace or server that the value refers to; empty for the whole server
	Value   float64
	Counter bool           // the value only increases
	Summary *SummaryExport // if set, replaces Value
}

// SummaryExport holds the sum and count of all observations, and the quantiles of the last few minutes. The quantiles are NaN if there
// were no recent observations.
type SummaryExport struct {
	Count     uint64
	Sum       float64
	Quantiles map[float64]float64
}

// Measurements returns all mntr metrics. It returns an error if the server is not serving.
func (env *Environment) Measurements() ([]Measurement, error) {
	gauges, err := env.gauges()
	if err != nil {
		return nil, err
	}
	var list []Measurement
	for _, f := range gauges {
		value, err := strconv.ParseFloat(fmt.Sprint(f.value), 64)
		if err != nil {
			return nil, fmt.Errorf("%s is not a number: %w", f.key, err)
		}
		list = append(list, Measurement{Name: f.key, Value: value})
	}
	sources := env.mntrSources()
	for _, k := range mntrCounters {
		list = append(list, Measurement{Name: k.key, Value: float64(k.value(sources)), Counter: true})
	}
	for _, k := range mntrSummaries {
		all, recent := k.read(sources.Metrics)
		list = append(list, Measurement{Name: k.key, Summary: exported(all, recent, k.detailed, k.unit)})
	}
	for _, k := range mntrSets {
		for key, s := range k.of(sources.Metrics).Each() {
			list = append(list, Measurement{Name: k.key, Key: key, Summary: exported(s.Values(), s.Recent(), k.detailed, k.unit)})
		}
	}
	for _, n := range env.namespaceNumbers() {
		list = append(list, Measurement{Name: n.name, Key: n.namespace, Value: float64(n.value), Counter: n.counter})
	}
	return list, nil
}

func exported(all, recent engine.SummaryValues, detailed bool, unit int64) *SummaryExport {
	quantile := func(v int64) float64 {
		if recent.Count == 0 {
			return math.NaN()
		}
		return float64(v) / float64(unit)
	}
	e := &SummaryExport{uint64(all.Count), float64(all.Sum) / float64(unit), map[float64]float64{0.5: quantile(recent.P50)}}
	if detailed {
		e.Quantiles[0.9], e.Quantiles[0.99] = quantile(recent.P90), quantile(recent.P99)
	}
	return e
}
