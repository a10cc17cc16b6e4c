package symptoms

import (
	"slices"

	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/internal/feature"
)

// Start starts the feature.
func Start(env *command.Environment) (feature.Parts, error) {
	ofClients := func() []feature.Finding {
		return slices.Concat(connectionFindings(env), loginFindings(env), overloadFindings(env.Runtime))
	}
	if env.Board == nil || env.Members == nil {
		return feature.Parts{Findings: ofClients}, nil
	}
	w := watchElections(env)
	return feature.Parts{
		Stop:     w.task.Stop,
		Findings: func() []feature.Finding { return append(ofClients(), w.findings()...) },
	}, nil
}
