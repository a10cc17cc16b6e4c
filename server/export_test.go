package server

import (
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/feature/takeover"
)

// Env returns the parts of a started server that its features use.
func (s *Server) Env() *feature.Env { return s.env }

// BeforeFeature makes the server call f before it adds each feature. f may change that feature's parts, and add other features.
func (o *Options) BeforeFeature(f func(*feature.Env, *feature.Set, *feature.Parts)) {
	o.beforeFeature = f
}

// Backups returns the backup service of a started server.
func (s *Server) Backups() *backup.Service { return s.backups }

// Restores returns its restore service.
func (s *Server) Restores() *restore.Service { return s.restores }

// adminStops holds the functions that CloseAdmin calls, by the server's Env.
var adminStops sync.Map

// CloseAdmin stops the admin server and the features that start with it, from the takeover to the trace. They have the only goroutines of a
// server with SetDispatchers.
func (s *Server) CloseAdmin() {
	stops, _ := adminStops.LoadAndDelete(s.env)
	for _, stop := range slices.Backward(stops.([]func())) {
		stop()
	}
}

// SetDispatchers makes the server run its actors on d.
func (o *Options) SetDispatchers(d engine.Dispatchers) {
	o.dispatchers = d
	var stops []func()
	o.beforeFeature = func(env *feature.Env, _ *feature.Set, p *feature.Parts) {
		serves := func(pattern string) bool { return len(p.Routes) > 0 && p.Routes[0].Pattern == pattern }
		if p.Stop != nil && (stops != nil || serves(takeover.GetReport.Pattern)) {
			p.Stop = sync.OnceFunc(p.Stop)
			stops = append(stops, p.Stop)
		}
		if serves("GET /trace") {
			adminStops.Store(env, stops)
			stops = nil
		}
	}
}
