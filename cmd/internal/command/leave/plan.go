package leave

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// revision describes the StatefulSet that the rollback restores.
type revision struct {
	name      string
	namespace string
	replicas  int
	partition int // the lowest ordinal that the controller replaces
	image     string
	checksum  string // of the pod template
	quorum    string // the settings in which members must agree to connect
	ephemeral bool   // deleting a pod deletes its data
}

// state describes the StatefulSet before the rollback.
type state struct {
	pods    []pod  // by ordinal, with one element for each replica
	quorum  string // empty if unknown
	foreign bool   // another chart has created the StatefulSet
	led     bool   // a member reports a leader
	voters  int    // as reported by the members; 0 if unknown
	// excessVolume names a volume which shows that a stopped ensemble had at least twice as many pods as the revision.
	excessVolume string
}

type pod struct {
	ready    bool
	outdated bool // it exists, and its template differs from the revision's
}

func (r revision) podName(ordinal int) string { return fmt.Sprint(r.name, "-", ordinal) }

// inOutage reports whether neither the members nor their probes show a quorum.
func (s state) inOutage() bool {
	return !s.led && !slices.ContainsFunc(s.pods, func(p pod) bool { return p.ready })
}

func (r revision) fullStop() string {
	return fmt.Sprintf("stop all members first, which keeps their volumes: kubectl delete statefulset %s --namespace %s --cascade=foreground",
		r.name, r.namespace)
}

// checkServing returns an error if the rollout would harm an ensemble that has a quorum. The chart's template troupe.checkRollout
// applies the same rule to upgrades.
func (r revision) checkServing(s state) error {
	if s.quorum != "" && s.quorum != r.quorum && r.replicas > 1 {
		return fmt.Errorf("the running members have %q, and could not connect to members with %q: %s", s.quorum, r.quorum, r.fullStop())
	}
	voters := min(r.replicas, len(s.pods))
	var down []string
	for i, p := range s.pods[:voters] {
		switch {
		case !p.ready:
			down = append(down, r.podName(i))
		case p.outdated && i >= r.partition && len(down) > 0 && voters-1-len(down) <= voters/2:
			return fmt.Errorf("restarting %s would stop all writes, because these pods are not ready: %s; repair them first "+
				"(troupe help kubernetes)", r.podName(i), strings.Join(down, ", "))
		}
	}
	return nil
}

// planOutage returns the pods that must be replaced together so that an ensemble without a quorum can start.
func (r revision) planOutage(s state) ([]string, error) {
	if s.excessVolume != "" {
		return nil, fmt.Errorf("the volume %s shows that %d members may be too few for a quorum: start the ensemble at its previous size "+
			"with helm upgrade or, if that pod is no longer a member, delete the volume", s.excessVolume, r.replicas)
	}
	// Pod 0 is replaced last, so the larger size was completely rolled out if that pod is outdated.
	if r.replicas <= s.voters/2 || r.replicas <= len(s.pods)/2 && s.pods[0].outdated {
		return nil, fmt.Errorf("no member can be removed without a quorum, and %d of %d members could never form one: "+
			"repair the ensemble with helm upgrade at its current size", r.replicas, max(s.voters, len(s.pods)))
	}
	if r.ephemeral || r.replicas == 1 {
		return nil, nil
	}
	var names []string
	for i, p := range s.pods[:min(r.replicas, len(s.pods))] {
		if p.outdated && i >= r.partition {
			names = append(names, r.podName(i))
		}
	}
	return names, nil
}

// removedPods returns the pods that a failed scale-down has removed from the ensemble. They stay ready, but vote only after a restart.
func (r revision) removedPods(s state, report status.Report) (names []string) {
	for i, p := range s.pods[:min(r.replicas, len(s.pods))] {
		isMember := func(m status.Member) bool { return int(m.ID) == i+1 && m.Role != "" }
		if p.ready && report.Leader != 0 && !slices.ContainsFunc(report.Members, isMember) {
			names = append(names, r.podName(i))
		}
	}
	return names
}
