package config

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// This file finds data that the user probably expects the server to serve, but that is outside its data directories. A server without
// data then refuses to start. One with data only warns, so that stored data always opens.

var (
	nonASCII = regexp.MustCompile(`[^\x00-\x7f]`)
	// invisible matches control and format characters, fillers, variation selectors, and all spaces but the plain one.
	invisible = regexp.MustCompile(`[^ \PZ]|[\p{Cc}\p{Cf}\x{34f}\x{115f}\x{1160}\x{2800}\x{3164}\x{fe00}-\x{fe0f}\x{ffa0}\x{fffd}]`)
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
			if path.Clean(dir) == path.Clean(entry.value) || !l.contents(dir).found() || sameDirectory(dir, entry.value) {
				continue
			}
			text := fmt.Sprintf("the directory %q holds data that the server does not serve; %s. To serve that data instead, write "+
				"%s=%s in zoo.cfg; otherwise move it away", dir, readings[dir], key, asciiProperty(dir+"/")) // the slash protects trailing spaces
			if own := l.contents(entry.value); own.found() || own.ownLogDir || l.hasData(entry.value) {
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
		literal  = "quotes, ~, variables, comments and invisible characters such as a no-break space can be a part of a path"
	)
	readings := map[string]string{latin1(dir): encoding, `"` + dir + `"`: literal, "'" + dir + "'": literal}
	for _, name := range []string{dir, latin1(dir)} {
		readings[nonASCII.ReplaceAllString(name, "?")] = "ZooKeeper uses that name in an ASCII locale"
	}
	if rest, ok := strings.CutPrefix(dir, l.env["HOME"]+"/"); ok {
		for _, home := range []string{"~/", "$HOME/", "${HOME}/"} {
			readings[home+rest] = literal
		}
	}
	for _, other := range append(l.lookalikes(dir), invisible.ReplaceAllString(decoded(dir), "")) {
		other = path.Clean(other)
		readings[other] = cmp.Or(readings[other], literal)
	}
	return readings
}

// lookalikes returns dir and the paths on disk that differ from it only in encoding, invisible characters or a comment.
func (l *loader) lookalikes(dir string) []string {
	paths, separator := []string{""}, ""
	for part := range strings.SplitSeq(path.Clean(dir)+"/", "/") { // the last part matches names that are entirely invisible
		var longer []string
		for _, parent := range paths {
			longer = append(longer, parent+separator+part)
			names, _ := l.in.volumes.list(path.Clean(parent + separator)) // the parent need not exist yet
			for _, name := range names {
				if name != part && appearance(comment.Split(name, 2)[0]) == appearance(part) {
					longer = append(longer, parent+separator+name)
				}
			}
		}
		paths, separator = longer, "/"
	}
	return paths
}

// appearance returns the same text for names that look alike. In an ASCII locale, Java writes ? for an invisible character.
func appearance(name string) string {
	return strings.Trim(invisible.ReplaceAllString(strings.Join(strings.Fields(decoded(name)), " "), ""), " ?")
}

// decoded converts a name to UTF-8 if it is in ISO 8859-1, or was misread as such.
func decoded(name string) string {
	if !utf8.ValidString(name) {
		return latin1(name)
	}
	if original, err := charmap.ISO8859_1.NewEncoder().String(name); err == nil && utf8.ValidString(original) {
		return original
	}
	return name
}

func latin1(bytes string) string {
	text, _ := charmap.ISO8859_1.NewDecoder().String(bytes) // every byte is valid
	return text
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

// restartSearchTimeout keeps a hung network volume from blocking a restart.
const restartSearchTimeout = 2 * time.Second

// checkUnknownVolumes reports the data of an image whose layout is unknown. That data may also be a copy, or belong to another server.
func (l *loader) checkUnknownVolumes(data, log string, mounts mountPoints) {
	own := l.contents(data)
	restart := own.ownSnapshots || l.contents(log).ownLog
	if restart && own.zkSnapshots { // the server did not start empty
		return
	}
	var timeout <-chan time.Time
	if restart {
		timeout = time.After(restartSearchTimeout)
	}
	result := make(chan map[string]volumeContents, 1)
	go func() { result <- l.searchVolumes(data, log, mounts) }()
	var found map[string]volumeContents
	select {
	case found = <-result:
	case <-timeout:
	}
	for _, dir := range slices.Sorted(maps.Keys(found)) {
		c, key := found[dir], "dataLogDir"
		if own.found() && (c.ownSnapshots || c.ownLog) && !strings.HasPrefix(dir, data+"/") {
			continue // another server uses it, or this one has left it
		}
		if c.ownSnapshots || c.zkSnapshots {
			key = "dataDir"
		}
		text := "this volume holds data that the server does not serve. If it is a backup or belongs to another server, "
		remedy := ". Only if it is this server's current data, " + l.switchRemedy(key, dir, data)
		if restart && key == "dataDir" {
			remedy += ", which leaves behind the writes in " + data
		}
		if l.entries["dataDir"].origin.kind != originDefault || own.found() || restart {
			l.warnings = append(l.warnings, Warning{Source: dir, Text: text + "ignore this warning" + remedy})
		} else {
			l.problems = append(l.problems, Problem{Source: dir, Text: text + "set TROUPE_DATA_DIR=" + data + " to start without it" + remedy})
		}
	}
}

// searchVolumes returns the directories with data at the top of all volumes, except for those in use and those of known images.
func (l *loader) searchVolumes(data, log string, mounts mountPoints) map[string]volumeContents {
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
	found := map[string]volumeContents{}
	for dir := range dirs {
		if c := l.contents(dir); c.found() && !sameDirectory(dir, data) && !sameDirectory(dir, log) {
			found[dir] = c
		}
	}
	return found
}
