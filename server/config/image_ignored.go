package config

import (
	"slices"
	"strings"
)

// dispensableProblem returns a problem and the variable that causes it, if ZooKeeper's image ignores that variable. It returns "" if there
// is none. A variable that affects security, the data directories or the membership is never dispensable, because Troupe applies it, and
// the server must not run unprotected, empty or standalone after a typo.
func (l *loader) dispensableProblem() (Problem, string) {
	essential := map[string]bool{} // by variable, which may set several keys
	for name, entry := range l.entries {
		if key := l.keys[name]; key.affectsSecurity() || key.family || key.path || name == "myid" || (key.own && name != "log.level") {
			essential[entry.origin.name] = true
		}
	}
	for _, name := range l.sortedNames() {
		origin := l.entries[name].origin
		at := slices.IndexFunc(l.problems, func(p Problem) bool { return p.Key != "" && p.Source == "environment "+origin.name })
		if at >= 0 && origin.kind == originZoo && !essential[origin.name] && l.imageIgnores(origin.name) {
			return l.problems[at], origin.name
		}
	}
	return Problem{}, ""
}

// imageIgnores reports whether the image that this container replaces does not read a ZOO_* or ZOOKEEPER_* variable.
func (l *loader) imageIgnores(variable string) bool {
	if rest, ok := strings.CutPrefix(variable, confluentPrefix); ok {
		return !isConfluentVariable(rest)
	}
	variable = strings.TrimSuffix(variable, "_FILE")
	if l.imageDataDir == "" || strings.HasPrefix(variable, "ZOO_CFG_") || officialDefaults[variable] != "" {
		return l.confluent
	}
	_, listed := imageVariables[strings.TrimPrefix(variable, "ZOO_")]
	bitnami := (listed && variable != "ZOO_PORT") || bitnamiVariables[variable] || variable == "ZOO_MAX_SESSION_TIMEOUT"
	return !bitnami || l.bitnamiVariable() == ""
}

// explainLeftovers adds a remedy to each problem that a variable of another image may have caused. Only the user knows which image ran.
func (l *loader) explainLeftovers() {
	for i, p := range l.problems {
		variable, named := strings.CutPrefix(p.Source, "environment ")
		if !named && l.confluent && l.env["ZOO_MY_ID"] != "" && l.transient == nil {
			variable = confluentPrefix + "*"
		}
		official := officialDefaults[variable] != "" || slices.Contains([]string{"ZOO_MY_ID", "ZOO_SERVERS", "ZOO_CFG_EXTRA"}, variable)
		if l.imageDataDir != "" && strings.HasPrefix(variable, "ZOO") && (!official || l.confluent) {
			l.problems[i].Text += "; Troupe applies the variables of the official, Bitnami and Confluent images alike: if your previous " +
				"image ignored " + variable + ", remove it"
		}
	}
}
