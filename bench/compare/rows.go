//go:build unix

package compare

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/internal/workload"
)

// restartMeasures are the rows of fillAndStart.
var restartMeasures = []string{measureFillMemory, measureSnapshotTail, measureSnapshot, measureStartMemory, measureStart, measureLongStart}

// selection holds the names of the measures to take.
type selection map[string]bool

// selectRows returns the measures that the rows whose names match the pattern require. The distant rows need delayed links.
func selectRows(pattern string, workloads []*workload.Workload, delayed bool) (selection, error) {
	matcher, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("invalid pattern of rows: %w", err)
	}
	rows, s := reportRows(), make(selection)
	if !delayed {
		rows = slices.DeleteFunc(rows, func(row reportRow) bool {
			return strings.HasPrefix(row.measure, atFollower) || strings.HasPrefix(row.measure, atLeader)
		})
	}
	for _, w := range workloads {
		rows = append(rows, workloadRow(w.Name))
	}
	if strings.Contains(pattern, neighborGroup) {
		rows = append(rows, neighborRows(Floods...)...)
	}
	for _, row := range rows {
		if matcher.MatchString(row.measure) && (row.measure != measureLargeSets || strings.Contains(pattern, largeSetsSize)) {
			s[row.measure], s[row.echo], s[row.bare] = true, true, true
		}
	}
	if len(s) == 0 {
		return nil, fmt.Errorf("nothing to measure: no row matches %q; see troupe help comparing", pattern)
	}
	s[measureMix] = s.any(measureMix, measureHalf)
	s[measureLeaderSet] = s.any(measureLeaderSet, measureLeaderInSyncs)
	return s, nil
}

func (s selection) any(measures ...string) bool {
	return slices.ContainsFunc(measures, func(measure string) bool { return s[measure] })
}

func (s selection) needsFill(ensemble bool) bool {
	return s[measureFill] || (!ensemble && (s[measureFilledSets] || s.any(restartMeasures...)))
}
