//go:build unix

package compare

import "github.com/troupekeeper/troupe/bench/figure"

// KillsTitle and FreezesTitle are the titles of the tables of disconnected clients and failed requests.
const (
	KillsTitle   = "clients during leader kills: totals of all rounds"
	FreezesTitle = "clients during leader freezes: totals of all rounds"
)

// unitCount is the unit of rows that hold integers.
const unitCount = "count"

// killTotals is the sum of one subject's kills.
type killTotals struct {
	Kill
	kills int64
}

func (g *ClientGroup) add(other ClientGroup) {
	g.Clients += other.Clients
	g.Disconnected += other.Disconnected
	g.FailedRequests += other.FailedRequests
}

func sumKills(kills []Kill, subject string) (t killTotals) {
	for _, k := range kills {
		if k.Subject == subject {
			t.kills, t.Writes, t.WrongReplies = t.kills+1, t.Writes+k.Writes, t.WrongReplies+k.WrongReplies
			t.Surviving.add(k.Surviving)
			t.Killed.add(k.Killed)
		}
	}
	return t
}

// killsTable shows totals, because a median would hide a rare disconnect.
func (c *Comparison) killsTable(f leaderFailure) Table {
	table := Table{Title: f.title}
	add := func(measure, unit string, lower bool, of func(killTotals) float64) {
		row := Row{Measure: measure, Unit: unit, Lower: lower}
		for _, subject := range c.Subjects {
			column := map[int]float64{}
			if t := sumKills(*f.records(c), subject); t.kills > 0 {
				column[1] = of(t)
			}
			row.columns, row.Subjects = append(row.columns, column), append(row.Subjects, figure.OfRounds(column))
		}
		table.Rows = append(table.Rows, row)
	}
	addGroup := func(name string, of func(killTotals) ClientGroup) {
		add(name+": connections", unitCount, false, func(t killTotals) float64 { return float64(of(t).Clients) })
		add(name+": disconnected", unitCount, true, func(t killTotals) float64 { return float64(of(t).Disconnected) })
		add(name+": share disconnected", "%", true, func(t killTotals) float64 {
			return 100 * float64(of(t).Disconnected) / float64(max(1, of(t).Clients))
		})
		add(name+": failed requests", unitCount, true, func(t killTotals) float64 { return float64(of(t).FailedRequests) })
	}
	add(f.name+"s", unitCount, false, func(t killTotals) float64 { return float64(t.kills) })
	addGroup("surviving members", func(t killTotals) ClientGroup { return t.Surviving })
	addGroup(f.victim, func(t killTotals) ClientGroup { return t.Killed })
	add("acknowledged writes", unitCount, false, func(t killTotals) float64 { return float64(t.Writes) })
	add("wrong replies", unitCount, true, func(t killTotals) float64 { return float64(t.WrongReplies) })
	return table
}
