package custom

import "github.com/troupekeeper/troupe/actors/engine"

// RuntimeOf returns the runtime of a stage's server.
func RuntimeOf(e *Env) *engine.Runtime { return e.env.Runtime }
