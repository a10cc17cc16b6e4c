package words

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// namespaceNumber is a number of one namespace.
type namespaceNumber struct {
	namespace, name string
	value           int64
	counter         bool
}

func (n namespaceNumber) field() field { return field{n.namespace + "_" + n.name, n.value} }

// maxQuotaNamespaces is the number of namespaces whose quotas are reported separately. It is high because operators alert on each quota.
const maxQuotaNamespaces = 10_000

// quotaNumbers are what mntr has for namespaces with a quota. A namespace is the first name of a path; quotas
// of several subtrees in it add up, as their subtrees never overlap.
func quotaNumbers(t *tree.Tree) (f []namespaceNumber) {
	sums := map[string]*namespaceQuota{}
	for _, q := range t.Quotas() {
		name := metric.Key(sums, messages.Namespace(q.Root), maxQuotaNamespaces)
		if sums[name] == nil {
			sums[name] = &namespaceQuota{}
		}
		sums[name].add(q)
	}
	for _, n := range slices.Sorted(maps.Keys(sums)) {
		s := sums[n]
		f = append(f,
			namespaceNumber{namespace: n, name: "quota_count_limit_per_namespace", value: s.count.limit()},
			namespaceNumber{namespace: n, name: "quota_bytes_limit_per_namespace", value: s.bytes.limit()},
			namespaceNumber{namespace: n, name: "quota_count_usage_per_namespace", value: s.count.used},
			namespaceNumber{namespace: n, name: "quota_bytes_usage_per_namespace", value: s.bytes.used})
	}
	return f
}

// quotaErrors counts the writes that a hard quota has rejected, for namespaces that had any.
func quotaErrors(rejected map[string]int64) (f []namespaceNumber) {
	for _, n := range slices.Sorted(maps.Keys(rejected)) {
		f = append(f, namespaceNumber{n, "quota_exceeded_error_per_namespace", rejected[n], true})
	}
	return f
}

type namespaceQuota struct{ count, bytes quotaSum }

func (n *namespaceQuota) add(q tree.Quota) {
	n.count.add(q.Count, q.CountHard, q.UsedCount)
	n.bytes.add(q.Bytes, q.BytesHard, q.UsedBytes)
}

// quotaSum adds up limits of one kind. A hard limit hides the soft one beside it.
type quotaSum struct {
	sum, used int64
	limited   bool
}

func (s *quotaSum) add(soft, hard, used int64) {
	s.used += used
	if hard < 0 {
		hard = soft
	}
	if hard >= 0 {
		s.sum += hard
		s.limited = true
	}
}

func (s *quotaSum) limit() int64 {
	if !s.limited {
		return -1
	}
	return s.sum
}
