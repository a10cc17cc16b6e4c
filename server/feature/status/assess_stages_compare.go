package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// compareStages reports differences between the members in the stages that all of them must run alike: enforcing stages and durable
// consumers. A member is compared only for the stages that run in a role that it can have.
func (a *assessment) compareStages(ids []string) {
	var all []*Member
	for i := range a.Members {
		if m := &a.Members[i]; m.Facts != nil && m.Role != "" && !a.outsider(m.ID) {
			all = append(all, m)
		}
	}
	for _, id := range ids {
		model := modelOf(all, id)
		if model == nil {
			continue
		}
		var having, lacking []*Member
		for _, m := range all {
			switch s := m.Facts.stage(id); {
			case s != nil && (s.appliesTo(m) || model.appliesTo(m)):
				having = append(having, m)
			case model.appliesTo(m):
				lacking = append(lacking, m)
			}
		}
		if len(lacking) > 0 {
			a.missingStage(model, having, lacking)
		}
		a.compareStage(id, having)
	}
	a.compareOrder(all)
}

// modelOf returns the stage with the given id from a member on which it matters, or nil if the members need not agree on it.
func modelOf(all []*Member, id string) *Stage {
	for _, m := range all {
		if s := m.Facts.stage(id); s != nil && (s.Enforcing || s.singleton()) && s.appliesTo(m) {
			return s
		}
	}
	return nil
}

func (a *assessment) missingStage(s *Stage, having, lacking []*Member) {
	code, member, consequence := StagesDiffer, messages.ServerID(0), "whether a request is checked depends on the server"
	switch {
	case s.runsAs(Leader) && slices.ContainsFunc(lacking, func(m *Member) bool { return m.ID == a.Leader }):
		code, member = LeaderLacksStage, a.Leader
		consequence = fmt.Sprintf("the leader, server %d, accepts requests without this check", a.Leader)
		if s.Place == custom.Service.String() {
			consequence = fmt.Sprintf("the service does not run while server %d is the leader", a.Leader)
		} else if s.singleton() {
			consequence = fmt.Sprintf("no commits are processed while server %d is the leader", a.Leader)
		}
	case !s.runsAs(Follower) && !s.runsAs(Observer):
		consequence = "it stops running if the leadership moves there"
	}
	a.find(code, Degraded, member, "stage %s is enabled on %s but not on %s, so %s: %s",
		s.ID, servers(having), servers(lacking), consequence, a.unlessStageFailed("run the same build and stages on all members"))
}

// unlessStageFailed returns the advice to make the members alike, unless that could spread a failure.
func (a *assessment) unlessStageFailed(advice string) string {
	failed := func(s Stage) bool { return s.broken() || s.NeverStarted }
	if slices.ContainsFunc(a.Members, func(m Member) bool { return m.Facts != nil && slices.ContainsFunc(m.Facts.Stages, failed) }) {
		return "repair the failed stage before you restart other members"
	}
	return advice
}

// compareStage reports the properties in which a stage differs between members. It names the settings that differ, but not their values.
func (a *assessment) compareStage(id string, having []*Member) {
	var differences []string
	for _, p := range []struct {
		name  string
		value func(*Stage) string
	}{
		{"hook point", func(s *Stage) string { return s.Place }},
		{"roles", func(s *Stage) string { return strings.Join(s.Roles, "+") }},
		{"policy", func(s *Stage) string { return s.Policy }},
		{"version", func(s *Stage) string { return cmp.Or(s.Version, "none") }},
	} {
		if values, groups := groupBy(having, func(m *Member) string { return p.value(m.Facts.stage(id)) }); len(groups) > 1 {
			differences = append(differences, fmt.Sprintf("%s (%s)", p.name, describeGroups(values, groups)))
		}
	}
	keys := map[string]bool{}
	for _, m := range having {
		settings := m.Facts.stage(id).settings
		if codec, ok := strings.CutSuffix(id, "-replies"); ok {
			if s := m.Facts.stage(codec); s != nil && maps.Equal(s.settings, settings) {
				continue // the decoding half of a codec has no settings of its own
			}
		}
		for key := range settings {
			keys[key] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if _, groups := groupBy(having, func(m *Member) string { return m.Facts.stage(id).settings[key] }); len(groups) > 1 {
			values := append([]string{"one value"}, slices.Repeat([]string{"another"}, len(groups)-1)...)
			differences = append(differences, fmt.Sprintf("the setting stage.%s.%s (%s)", id, key, describeGroups(values, groups)))
		}
	}
	if len(differences) > 0 {
		a.find(StagesDiffer, Degraded, 0, "stage %s differs between the members in %s: %s",
			id, strings.Join(differences, " and "), a.unlessStageFailed("use the same build and settings on all members"))
	}
}

// compareOrder reports enforcing stages that run in a different order at one hook point. The first stage that rejects a request
// determines the error, and later stages do not see that request.
func (a *assessment) compareOrder(all []*Member) {
	order := func(m *Member, first, second string) string {
		at := func(id string) int {
			return slices.IndexFunc(m.Facts.Stages, func(s Stage) bool { return s.ID == id && s.Enforcing && s.appliesTo(m) })
		}
		switch i, j := at(first), at(second); {
		case i < 0 || j < 0 || m.Facts.Stages[i].Place != m.Facts.Stages[j].Place:
			return ""
		case i < j:
			return first + " first"
		}
		return second + " first"
	}
	seen := map[[2]string]bool{}
	for _, m := range all {
		for _, x := range m.Facts.Stages {
			for _, y := range m.Facts.Stages {
				pair := [2]string{x.ID, y.ID}
				if x.ID >= y.ID || seen[pair] {
					continue
				}
				seen[pair] = true
				if values, groups := groupBy(all, func(m *Member) string { return order(m, x.ID, y.ID) }); len(groups) > 1 {
					a.find(StagesDiffer, Degraded, 0, "stages %s and %s run in a different order (%s): list them in the same order "+
						"on all members", x.ID, y.ID, describeGroups(values, groups))
				}
			}
		}
	}
}

// groupBy groups members by a value, in the order of first appearance. It skips members whose value is empty.
func groupBy(list []*Member, value func(*Member) string) (values []string, groups [][]*Member) {
	for _, m := range list {
		v := value(m)
		if i := slices.Index(values, v); i >= 0 {
			groups[i] = append(groups[i], m)
		} else if v != "" {
			values, groups = append(values, v), append(groups, []*Member{m})
		}
	}
	return values, groups
}

func describeGroups(values []string, groups [][]*Member) string {
	parts := make([]string, len(groups))
	for i := range groups {
		parts[i] = values[i] + " on " + servers(groups[i])
	}
	return strings.Join(parts, "; ")
}
