package monitor

import (
	"slices"

	"github.com/troupekeeper/troupe/server/feature"
)

// StartSymptoms starts the feature. restores returns the number of restores, each of which ends with an election.
func StartSymptoms(env *feature.Env, restores func() int64) feature.Parts {
	ofClients := func() []feature.Finding {
		return slices.Concat(connectionFindings(env), loginFindings(env), overloadFindings(env.Runtime))
	}
	if env.Board == nil {
		return feature.Parts{Findings: ofClients}
	}
	w := watchElections(env, restores)
	return feature.Parts{
		Stop:     w.task.Stop,
		Findings: func() []feature.Finding { return append(ofClients(), w.findings()...) },
	}
}
