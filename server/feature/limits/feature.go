package limits

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// maxSeries is the number of limits that the metric reports.
const maxSeries = 100

var usedRatio = prometheus.NewDesc(feature.Namespace+"_quota_used_ratio", "Used share of the 100 fullest hard quotas, with the user who "+
	"owns the subtree. The path is empty unless every client may see it.", []string{"path", "user", "unit"}, nil)

type reporter struct{ env *feature.Env }

// StartQuotas starts the feature, which exports the usage of hard quotas and reports if they are full or not enforced.
func StartQuotas(env *feature.Env) feature.Parts {
	r := reporter{env}
	rejected := newRejections(func() time.Duration { return time.Duration(env.Runtime.Clock.MonoUs()) * time.Microsecond })
	env.Runtime.Metrics.QuotaObserver.Store(new(rejected.add))
	return feature.Parts{Metrics: []prometheus.Collector{r}, Findings: func() []feature.Finding { return r.findings(rejected) }}
}

func (r reporter) read() (limits []QuotaUsage, owners users.Subtrees) {
	if view := r.env.View(); view != nil {
		view.Tree.Read(func(t *tree.Tree) {
			limits = FullestQuotas(t)
			owners, _ = policy.Subtrees(t) // the stored users report this error
		})
	}
	return limits, owners
}

// QuotasOfSubtrees returns the hard limits on the roots of the users' subtrees, the fullest first.
func QuotasOfSubtrees(env *feature.Env) (owned []users.Quota) {
	limits, owners := reporter{env}.read()
	for _, u := range limits {
		if _, ok := owners[u.Path]; ok {
			owned = append(owned, users.Quota(u))
		}
	}
	return owned
}

func (r reporter) findings(rejected *rejections) []feature.Finding {
	limits, _ := r.read()
	if len(limits) > 0 && !r.env.Config.Nodes.EnforceQuota {
		return []feature.Finding{{
			Code: "quota_not_enforced",
			Text: "hard quotas are set, but this server does not enforce them, because it has enforceQuota=false",
		}}
	}
	status, member := r.env.Ensemble()
	return rejected.findings(limits, !member || status.Leader == r.env.Members.Self())
}

// Describe implements prometheus.Collector.
func (reporter) Describe(out chan<- *prometheus.Desc) { out <- usedRatio }

// Collect implements prometheus.Collector. Of the limits that have the same labels, it reports the fullest.
func (r reporter) Collect(out chan<- prometheus.Metric) {
	limits, owners := r.read()
	public := access.NewFilter(r.env.View(), r.env.Auth, access.Caller{})
	reported := map[[3]string]bool{}
	for _, u := range limits[:min(len(limits), maxSeries)] {
		_, user := owners.Find(u.Path)
		if !public.Path(u.Path) {
			u.Path = ""
		}
		labels := [3]string{u.Path, user, u.Unit}
		if m, err := prometheus.NewConstMetric(usedRatio, prometheus.GaugeValue, u.Ratio(), labels[:]...); err == nil && !reported[labels] {
			reported[labels] = true
			out <- m
		}
	}
}
