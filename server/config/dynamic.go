package config

import (
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// dynamicMark stands between the name of the configuration file and the version of a dynamic file.
const dynamicMark = ".dynamic."

// loadDynamic reads a dynamic configuration file: the server, group and weight lines of an ensemble, kept apart from
// the main file so that a reconfiguration can replace it. Its name ends in the version of the membership, as in
// zoo.cfg.dynamic.100000000. The error is a Error with all problems, or tells why the file can't be read.
func loadDynamic(path string, readFile func(string) ([]byte, error)) (messages.Membership, []Warning, error) {
	text, err := readFile(path)
	if err != nil {
		return messages.Membership{}, nil, fileError(path, "dynamicConfigFile", err)
	}
	m, warnings, problems := parseDynamic(path, text)
	if len(problems) > 0 {
		return messages.Membership{}, warnings, &Error{Problems: problems}
	}
	return m, warnings, nil
}

// parseDynamic is pure: path only names the place in messages and carries the version.
func parseDynamic(path string, text []byte) (messages.Membership, []Warning, []Problem) {
	entries, problems := parseProperties(path, text)
	var warnings []Warning
	report := func(e sourceEntry, text string) {
		problems = append(problems, Problem{Source: e.origin.String(), Key: e.key, Value: shownValue(e.key, e.value), Text: text})
	}
	last := map[string]sourceEntry{} // A later line of the same key wins.
	version, hasVersion := DynamicVersion(path)
	for _, e := range entries {
		if isMembershipKey(e.key) {
			if _, twice := last[e.key]; twice {
				warnings = append(warnings, Warning{Source: e.origin.String(), Key: e.key,
					Text: "duplicate key; this line overrides the earlier one"})
			}
			last[e.key] = e
			continue
		}
		if e.key != "version" {
			warnings = append(warnings, Warning{Source: e.origin.String(), Key: e.key,
				Text: "ignored: a dynamic configuration file may contain only server.*, group.*, weight.* and version"})
			continue
		}
		written, err := messages.ParseVersion(e.value)
		switch {
		case err != nil:
			report(e, err.Error())
		case hasVersion && written != version:
			report(e, fmt.Sprintf("does not match version %x in the file name", uint64(version)))
		default:
			version, hasVersion = written, true
		}
	}
	lines := slices.SortedFunc(maps.Values(last), func(a, b sourceEntry) int { return a.origin.line - b.origin.line })
	m := buildMembership(lines, report)
	m.Version = version
	if len(problems) == 0 && len(m.Members) == 0 {
		problems = append(problems, Problem{Source: path, Text: "the file contains no server.N line"})
	}
	return m, warnings, problems
}

// DynamicName is the path of the dynamic file for a version of the membership, beside the main configuration file.
func DynamicName(configFile string, version messages.Zxid) string {
	return configFile + dynamicMark + strconv.FormatUint(uint64(version), 16)
}

// DynamicVersion reads the version from the path of a dynamic file; false if its name carries none.
func DynamicVersion(path string) (messages.Zxid, bool) {
	name := filepath.Base(path)
	i := strings.LastIndex(name, dynamicMark)
	if i < 0 {
		return 0, false
	}
	version, err := messages.ParseVersion(name[i+len(dynamicMark):])
	return version, err == nil
}

// isMembershipKey tells whether a canonical name is one of a membership line.
func isMembershipKey(name string) bool {
	family, _, found := strings.Cut(name, ".")
	return found && (family == "server" || family == "group" || family == "weight")
}

// buildMembership reads all membership lines. Every problem is reported through report; the membership is whole only if
// there was none.
func buildMembership(lines []sourceEntry, report func(sourceEntry, string)) messages.Membership {
	var b messages.MembershipBuilder
	for _, line := range lines {
		if err := b.Add(strings.TrimPrefix(line.key, zookeeperPrefix), line.value); err != nil {
			report(line, err.Error())
		}
	}
	return b.Membership()
}

// noServerZero is why a member of an ensemble can't have the id 0, which means "no server" in votes and between members.
const noServerZero = "server.0: member ids must be 1 to 255; change this id in the server.N line on all members and in this member's " +
	"myid file"

// checkMembership looks for contradictions between the lines and returns each as a sentence. standaloneEnabled decides
// whether a single participant may be an ensemble.
func checkMembership(m messages.Membership, standaloneEnabled bool) []string {
	var found []string
	participants := len(m.Voters())
	if len(m.Members) > 0 && participants == 0 {
		found = append(found, "the ensemble has observers but no participant; at least one server must vote")
	}
	if participants == 1 && len(m.Members) > 1 && standaloneEnabled {
		found = append(found, "observers require at least two participants, or standaloneEnabled=false")
	}
	for _, s := range m.Members {
		if s.ID == 0 && (len(m.Members) > 1 || !standaloneEnabled) {
			found = append(found, noServerZero)
		}
		for _, a := range s.Addresses {
			if a.ElectionPort == 0 && (len(m.Members) > 1 || !standaloneEnabled) {
				found = append(found, fmt.Sprintf("server.%d has no election port; use host:%d:<electionPort>",
					s.ID, a.QuorumPort))
			}
		}
	}
	return append(found, m.GroupProblems()...)
}

// MemberClientListen is the address to listen on for the clients of a member by its line, in the form of Config.ClientListen; "" if the
// line doesn't say it.
func MemberClientListen(m messages.Member) string {
	if m.ClientPort == 0 {
		return ""
	}
	return net.JoinHostPort(anyAddress(m.ClientAddress), strconv.Itoa(m.ClientPort))
}
