package admin

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/persistence/tree"
)

// These metrics describe the nodes that approach a limit of ZooKeeper's clients. They have no path label, because ACLs decide who sees
// node names; troupe status names the nodes.
var (
	largeValuesDesc = metricDesc("large_values", "Nodes whose value has at least 768 KiB, which is 75% of the clients' default limit.")
	maxValueDesc    = metricDesc("large_value_max_bytes", "Size of the largest value, or 0 if none has 768 KiB.")
	longListsDesc   = metricDesc("long_child_lists", "Nodes whose reply to getChildren has at least 768 KiB.")
	maxListDesc     = metricDesc("long_child_list_max_bytes", "Size of the largest reply to getChildren, or 0 if none has 768 KiB.")
	highCountsDesc  = metricDesc("high_sequence_numbers", "Nodes whose next sequence number is at least 75% of 2^31, "+
		"except those that keeper.compatible has let continue beyond 2^31.")
	maxCountDesc = metricDesc("high_sequence_number_max", "The highest next sequence number, or 0 if none has reached 75% of 2^31.")

	outlierDescs = []*prometheus.Desc{largeValuesDesc, maxValueDesc, longListsDesc, maxListDesc, highCountsDesc, maxCountDesc}
)

func (c *metricsCollector) collectOutliers(ch chan<- prometheus.Metric) {
	view := c.env.View()
	if view == nil {
		return
	}
	var values, lists, counts []tree.Outlier
	view.Tree.Read(func(t *tree.Tree) { values, lists, counts = t.LargeValues(), t.LongLists(), t.HighCounts() })
	send := func(countDesc, maxDesc *prometheus.Desc, list []tree.Outlier, ignored int) {
		var largest int64
		if len(list) > 0 {
			largest = list[0].Size
		}
		ch <- series(countDesc, prometheus.GaugeValue, float64(len(list)-ignored))
		ch <- series(maxDesc, prometheus.GaugeValue, float64(largest))
	}
	continued := 0
	for _, o := range counts {
		if o.Size > math.MaxInt32 && c.env.Keeper.Ready() {
			continued++
		}
	}
	send(largeValuesDesc, maxValueDesc, values, 0)
	send(longListsDesc, maxListDesc, lists, 0)
	send(highCountsDesc, maxCountDesc, counts, continued)
}
