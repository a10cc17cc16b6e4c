package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

func TestMetricsOutliveInstances(t *testing.T) {
	var list instances
	s := stagetest.New(t, stagetest.Options{}, list.spec("meter", custom.Service))
	for _, value := range []float64{1, 1.5, 3, math.NaN()} {
		env := list.last()
		env.Gauge("starts", "Starts.").Add(1)
		env.Histogram("size", "Sizes.", 1, 2).Observe(value)
		env.Fail(errors.New("broken"))
		s.Await("the next instance", func() bool { return list.last() != env })
	}
	if got := s.Gauge("meter", "starts").Value(); got != 4 {
		t.Errorf("the gauge is %v, want 4", got)
	}
	count, sum, buckets := s.Histogram("meter", "size").Values()
	if count != 3 || sum != 5.5 || !maps.Equal(buckets, map[float64]uint64{1: 1, 2: 2}) {
		t.Errorf("the histogram has the count %d, the sum %v and the buckets %v", count, sum, buckets)
	}
}

func TestInvalidMetricsAreExplained(t *testing.T) {
	for want, register := range map[string]func(a, ab *custom.Env){
		"must start with a lowercase letter": func(a, _ *custom.Env) { a.Gauge("Queue-Length", "").Set(1) },
		"finite numbers in ascending order":  func(a, _ *custom.Env) { a.Histogram("size", "", 2, 1).Observe(1) },
		"troupe_custom_a_x already belongs to the metric x of stage a": func(a, _ *custom.Env) {
			a.Gauge("x", "")
			a.Histogram("x", "").Observe(1)
		},
		"troupe_custom_a_b_x already belongs to the metric b_x of stage a": func(a, ab *custom.Env) {
			a.Gauge("b_x", "")
			ab.Gauge("x", "")
		},
		"at most 100 gauges and histograms": func(a, _ *custom.Env) {
			for n := range 101 {
				a.Gauge(fmt.Sprint("g", n), "")
			}
		},
	} {
		var a, ab instances
		var log bytes.Buffer
		s := stagetest.New(t, stagetest.Options{Log: &log}, a.spec("a", custom.Service), ab.spec("a-b", custom.Service))
		register(a.last(), ab.last())
		if s.Settle(); !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &log)
		}
		if status, _ := s.Status("a"); status.State != "up" {
			t.Errorf("%s: the stage is %s", want, status.State)
		}
	}
}

func TestServicePassesTheConformanceSuite(t *testing.T) {
	var list instances
	stagetest.Run(t, stagetest.Options{}, list.spec("idle", custom.Service, custom.RoleLeader))
}
