package server

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/admin/words"
)

// Starter starts one feature.
type Starter = starter

// Env returns the parts of a started server that its features use.
func (s *Server) Env() *words.Environment { return s.env }

// FeatureCount returns the length of the unedited list of features.
func (s *Server) FeatureCount() int { return len(s.features()) }

// EditFeatures makes the server change its list of features. With nil it leaves the list unchanged.
func (o *Options) EditFeatures(edit func([]Starter) []Starter) { o.editFeatures = edit }

// CloseAdmin stops the goroutines of the admin server, which are the only ones of a server with SetDispatchers.
func (s *Server) CloseAdmin() { s.admin.Close() }

// SetDispatchers makes the server run its actors on d.
func (o *Options) SetDispatchers(d engine.Dispatchers) { o.dispatchers = d }
