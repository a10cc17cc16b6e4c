package config

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
)

// remark warns about values that are allowed but do something else than their writer may believe, or that cost safety.
func (l *loader) remark() {
	c := l.cfg
	l.warnIf("snapshot.compression.method", func(v string) string {
		if v == "gz" || v == "snappy" {
			return v + " is not supported; snapshots are compressed with zstd instead"
		}
		return ""
	})
	l.warnIf("metricsProvider.className", func(v string) string {
		if v != "" && !c.Metrics.Enabled && !strings.HasSuffix(v, "DefaultMetricsProvider") &&
			!strings.HasSuffix(v, "NullMetricsProvider") {
			return "unknown metrics provider, ignored; only Prometheus is supported"
		}
		return ""
	})
	l.warnIf("forceSync", func(string) string {
		if !c.Log.ForceSync {
			return "writes are acknowledged before they are synced to disk: a power failure can lose acknowledged data"
		}
		return ""
	})
	l.warnIf("skipACL", func(string) string {
		if c.Access.SkipACL {
			return "ACL checks are disabled: every client has full access"
		}
		return ""
	})
	l.remarkBitnami()
	l.remarkEnsemble()
}

var (
	// literalPath finds what a shell or another system would make something else of.
	literalPath = regexp.MustCompile(`^["'~]|["']$|\$\w|\$\{|^[A-Za-z]:|\\`)
	// comment finds what looks like a comment behind a value.
	comment = regexp.MustCompile(`\s#`)
)

// moveFirst ends all advice that changes a path.
const moveFirst = ". Before you do, stop the server and move any existing data to the new location"

// pathRemark says where a path leads that may be meant otherwise. Nothing in it is resolved, as in ZooKeeper.
func pathRemark(path string, from originKind) string {
	full, err := filepath.Abs(path)
	if path == "" || err != nil || strings.HasPrefix(path, s3url.Scheme) {
		return ""
	}
	if literalPath.MatchString(path) {
		return literalPathRemark(full)
	}
	if from == originFile && !filepath.IsAbs(path) && !strings.HasPrefix(path, ".") {
		return "the path is relative to the server's working directory and currently resolves " +
			"to " + full + "; use that absolute path, or start it with ./ if " +
			"this is intended"
	}
	return ""
}

func literalPathRemark(full string) string {
	return "the path is used literally: quotes, ~, variables and Windows drive letters are not interpreted. It resolves to " + full +
		"; use a plain path" + moveFirst
}

// commentHint says that a comment in the line of a setting is none, "" if there is nothing like it.
func (e sourceEntry) commentHint() string {
	if e.origin.kind != originFile || hides(e.key) || !comment.MatchString(e.value) {
		return ""
	}
	hint := "; the text after # is part of the value, not a comment: move the comment to its own line"
	if name := canonicalName(e.key); name == "dataDir" || name == "dataLogDir" || name == "backup.dir" {
		hint += moveFirst
	}
	return hint
}

// idleSetting has no effect though it asks for something.
type idleSetting struct {
	key    string // as written; "" for a variable of its own
	origin sourcePlace
	why    string
}

// remarkIdle tells which keys have no effect though they ask for something: one warning for all that have the same reason.
func (l *loader) remarkIdle() {
	var reasons []string
	byReason := map[string][]idleSetting{}
	for _, s := range l.idle {
		if byReason[s.why] == nil {
			reasons = append(reasons, s.why)
		}
		byReason[s.why] = append(byReason[s.why], s)
	}
	for _, reason := range reasons {
		entries := byReason[reason]
		var keys []string
		var places []sourcePlace
		for _, s := range entries {
			places = append(places, s.origin)
			if s.key != "" {
				keys = append(keys, s.key)
			}
		}
		verb := "has"
		if len(entries) > 1 {
			verb = "have"
		}
		l.warnings = append(l.warnings, Warning{
			Source: placesOf(places), Key: strings.Join(keys, ", "), Text: verb + " no effect: " + reason,
		})
	}
}

// placesOf lists places, as zoo.cfg:3,5,8 for lines of one file.
func placesOf(places []sourcePlace) string {
	var b strings.Builder
	for i, place := range places {
		switch {
		case i > 0 && place == places[i-1]: // two settings of one variable
		case i > 0 && place.sameFile(places[i-1]):
			fmt.Fprintf(&b, ",%d", place.line)
		case i > 0:
			b.WriteString(", " + strings.TrimPrefix(place.String(), "environment "))
		default:
			b.WriteString(place.String())
		}
	}
	return b.String()
}

// warnIf warns about a key that was set when look has something to say about its value.
func (l *loader) warnIf(name string, look func(value string) string) {
	entry, ok := l.entries[name]
	if !ok {
		return
	}
	if text := look(entry.value); text != "" {
		l.warn(entry.origin, entry.key, text)
	}
}

func (l *loader) remarkEnsemble() {
	e := l.cfg.Ensemble
	if l.cfg.Join.Joined {
		return // the members of the day on which it joined are no choice of anybody
	}
	participants := len(e.Membership.Voters())
	source := l.membershipSource()
	if self, ok := e.Self(); ok {
		l.warnIf("peerType", func(v string) string {
			if !strings.EqualFold(v, self.Role.String()) {
				return fmt.Sprintf("overridden by the server.%d line, which specifies %s", self.ID, self.Role)
			}
			return ""
		})
	}
	if !e.Distributed() {
		return
	}
	if participants == 2 {
		l.warnings = append(l.warnings, Warning{Source: source,
			Text: "an ensemble with two participants cannot tolerate any failure; at least three are needed to tolerate one"})
	} else if participants > 0 && participants%2 == 0 {
		l.warnings = append(l.warnings, Warning{Source: source, Text: fmt.Sprintf(
			"%d participants tolerate no more failures than %d", participants, participants-1)})
	}
	for _, s := range e.Membership.Members {
		if len(s.Addresses) > 1 && !e.MultiAddress {
			l.problems = append(l.problems, Problem{Source: source, Text: fmt.Sprintf(
				"server.%d has multiple addresses, which requires multiAddress.enabled=true", s.ID)})
		}
	}
}
