package stagetest

import "github.com/troupekeeper/troupe/actors/custom"

// Gauge returns a gauge of a stage on this server. It ends the test unless the stage has registered the gauge successfully.
func (s *Server) Gauge(id, name string) *custom.Gauge {
	g := s.metric(id, name).Gauge
	if g == nil {
		s.fail("stage %s has not registered the gauge %q; Options.Log shows the cause if the name was rejected", id, name)
	}
	return g
}

// Histogram is like Gauge for a histogram.
func (s *Server) Histogram(id, name string) *custom.Histogram {
	h := s.metric(id, name).Histogram
	if h == nil {
		s.fail("stage %s has not registered the histogram %q; Options.Log shows the cause if it was rejected", id, name)
	}
	return h
}

func (s *Server) metric(id, name string) custom.Metric {
	for _, m := range custom.MetricsOf(s.rt) {
		if m.Stage == id && m.Name == name {
			return m
		}
	}
	return custom.Metric{}
}
