package monitor

import (
	"slices"

	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
)

// StartSymptoms starts the feature.
func StartSymptoms(env *words.Environment) (feature.Parts, error) {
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
