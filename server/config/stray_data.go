package config

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"
)

// This file finds data that the user probably expects the server to serve, but that is outside its data directories. A server without
// data then refuses to start. One with data only warns, so that stored data always opens.

var (
	nonASCII = regexp.MustCompile(`[^\x00-\x7f]`)
	// systemMount matches the mount points that are not volumes.
	systemMount = regexp.MustCompile(`^/($|(proc|sys|dev)(/|$))`)
)

// checkOtherReadings searches the directories that dataDir and dataLogDir may have meant earlier.
func (l *loader) checkOtherReadings() {
	for _, key := range []string{"dataDir", "dataLogDir"} {
		entry := l.entries[key]
		if l.in.volumes == nil || entry.value == "" {
			continue
		}
		readings := l.otherReadings(entry.value)
		for _, dir := range slices.Sorted(maps.Keys(readings)) {
			if !l.contents(dir).found() || sameDirectory(dir, entry.value) {
				continue
			}
			text := fmt.Sprintf("the directory %q holds data that the server does not serve; %s. To serve that data instead, write "+
				"%s=%s in zoo.cfg; otherwise move it away", dir, readings[dir], key, asciiProperty(dir+"/")) // the slash protects trailing spaces
			if own := l.contents(entry.value); own.found() || own.ownLogDir {
				l.warn(entry.origin, entry.key, text)
			} else {
				l.problem(entry, text)
			}
		}
	}
}

// otherReadings maps each such directory to an explanation. It reverses the corrections that pathRemark and commentHint suggest.
func (l *loader) otherReadings(dir string) map[string]string {
	const (
		encoding = "ZooKeeper uses that name, because it reads zoo.cfg as ISO 8859-1"
		literal  = "ZooKeeper and Troupe take quotes, ~, variables and comments as a part of a path"
	)
	var latin1 strings.Builder
	for _, b := range []byte(dir) {
		latin1.WriteRune(rune(b))
	}
	readings := map[string]string{latin1.String(): encoding, `"` + dir + `"`: literal, "'" + dir + "'": literal}
	for _, name := range []string{dir, latin1.String()} {
		readings[nonASCII.ReplaceAllString(name, "?")] = "ZooKeeper uses that name in an ASCII locale"
	}
	if rest, ok := strings.CutPrefix(dir, l.env["HOME"]+"/"); ok {
		for _, home := range []string{"~/", "$HOME/", "${HOME}/"} {
			readings[home+rest] = literal
		}
	}
	parent, base := path.Split(dir)
	siblings, _ := l.in.volumes.list(path.Clean(parent)) // the parent need not exist yet
	for _, name := range siblings {
		if before, _, ok := strings.Cut(name, "#"); ok && strings.TrimSpace(before) == base && before != base {
			readings[parent+name] = literal
		}
	}
	delete(readings, dir)
	return readings
}

// asciiProperty returns a value in the form that ZooKeeper and Troupe read alike.
func asciiProperty(value string) string {
	return nonASCII.ReplaceAllStringFunc(escapeProperty(value), func(char string) (escaped string) {
		for _, unit := range utf16.Encode([]rune(char)) {
			escaped += fmt.Sprintf(`\u%04x`, unit)
		}
		return escaped
	})
}

// checkUnknownVolumes searches the top of all volumes for the data of an image whose layout is unknown. It is meant for the first start
// only, because a hung network volume must not block a restart. A dataDir that the user has set may share its volume with other servers.
func (l *loader) checkUnknownVolumes(data, log string, mounts mountPoints) {
	dirs := map[string]bool{}
	for mount := range mounts {
		if systemMount.MatchString(mount) {
			continue
		}
		names, _ := l.in.volumes.list(mount) // the mount may be a file
		for _, name := range append(names, ".") {
			dirs[path.Join(mount, name)] = true
			dirs[path.Join(mount, name, "data")] = true
		}
	}
	for _, known := range append([]imageLayout{{data: data, log: log}}, imageLayouts...) {
		delete(dirs, known.data)
		delete(dirs, known.log)
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		c := l.contents(dir)
		if !c.found() || sameDirectory(dir, data) || sameDirectory(dir, log) {
			continue
		}
		key := "dataLogDir"
		if c.ownSnapshots || c.zkSnapshots {
			key = "dataDir"
		}
		text := "this volume holds data that the server does not serve. To serve it, " + l.switchRemedy(key, dir, data)
		if l.entries["dataDir"].origin.kind != originDefault || l.contents(data).found() {
			l.warnings = append(l.warnings, Warning{Source: dir, Text: text})
		} else {
			l.problems = append(l.problems, Problem{Source: dir, Text: text + ". To start without it, set TROUPE_DATA_DIR=" + data})
		}
	}
}
