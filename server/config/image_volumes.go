package config

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file finds the data in the volumes of Troupe's container image. ZooKeeper's images have their data directories built in, so a
// deployment that only replaces the image name does not specify them. The contents of the volumes decide; mounts and environment
// variables matter only when all volumes are empty.

// imageLayout is a pair of directories in which an image stores its data.
type imageLayout struct {
	data, log string
	root      string // a mount at or below this directory can hold the data; empty if new data is never placed in this layout
}

var (
	officialLayout  = imageLayout{data: "/data", log: "/datalog"} // Troupe's image uses the same data directory
	bitnamiLayout   = imageLayout{data: "/bitnami/zookeeper/data", root: "/bitnami"}
	confluentLayout = imageLayout{data: "/var/lib/zookeeper/data", log: "/var/lib/zookeeper/log", root: "/var/lib/zookeeper"}

	imageLayouts = []imageLayout{
		officialLayout, bitnamiLayout, confluentLayout,
		// These result from mounting Bitnami's or Confluent's volume at /data.
		{data: "/data/data", log: "/data/log"}, {data: "/data/zookeeper/data"},
	}
)

// volumeContents describes the data in one directory.
type volumeContents struct {
	ownSnapshots bool
	ownLogDir    bool // Troupe has used the directory for its log, which may still be empty
	ownLog       bool
	zkSnapshots  bool // or epoch files
	zkLog        bool
	unreadable   bool
}

// found reports whether the directory is known to hold data.
func (c volumeContents) found() bool { return c.ownSnapshots || c.zkSnapshots || c.ownLog || c.zkLog }

// any reports whether the directory holds data, or might.
func (c volumeContents) any() bool { return c.found() || c.unreadable }

// anyLog reports whether the directory holds a transaction log, or might.
func (c volumeContents) anyLog() bool { return c.ownLog || c.zkLog || c.unreadable }

// contents inspects a directory. An empty name stands for a directory without data.
func (l *loader) contents(dir string) (c volumeContents) {
	if dir == "" {
		return c
	}
	has := func(sub string, prefixes ...string) (found, exists bool) {
		names, err := l.in.volumes.list(path.Join(dir, sub))
		c.unreadable = c.unreadable || errors.Is(err, fs.ErrPermission)
		return slices.ContainsFunc(names, func(name string) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		}), err == nil
	}
	c.ownSnapshots, _ = has("troupe/snapshots", "snapshot.")
	c.ownLog, c.ownLogDir = has("troupe/log", "log.")
	c.zkSnapshots, _ = has("version-2", "snapshot.", "currentEpoch")
	c.zkLog, _ = has("version-2", "log.")
	return c
}

// addVolumes selects dataDir and dataLogDir among the volumes of the image, unless the user has set them. It then checks that the
// server can write to both, and that no other volume holds data.
func (l *loader) addVolumes() {
	if l.in.volumes == nil || l.imageDataDir != officialLayout.data {
		return
	}
	mounts := l.mountPoints()
	if l.entries["dataDir"].origin.kind == originDefault {
		if layout := l.chooseLayout(mounts); layout != officialLayout {
			l.setVolume("dataDir", layout.data)
		}
	}
	data := l.entries["dataDir"].value
	if data == "" {
		return
	}
	data = path.Clean(data)
	log := data
	if given := l.entries["dataLogDir"].value; given != "" {
		log = path.Clean(given)
	} else if at := slices.IndexFunc(imageLayouts, func(i imageLayout) bool { return i.data == data }); at >= 0 {
		if log = l.chooseLog(imageLayouts[at], mounts); log != data {
			l.setVolume("dataLogDir", log)
		}
	}
	if l.checkAccess(data) && l.checkAccess(log) {
		l.checkOtherVolumes(data, log, mounts)
	}
	l.checkUnknownVolumes(data, log, mounts)
	l.checkAnonymousLog(data, log, mounts)
	if l.confluent && !l.contents(data).any() && !l.contents(log).any() {
		l.warnings = append(l.warnings, Warning{Source: data, Text: "there is no data yet. If this container replaces cp-zookeeper, " +
			"its data may be in anonymous volumes: mount them at " + confluentLayout.data + " and " + confluentLayout.log})
	}
}

// checkAnonymousLog warns of a log that disappears with the container, unless the server has neither a named volume nor data to import.
func (l *loader) checkAnonymousLog(data, log string, mounts mountPoints) {
	imports := !l.contents(data).ownSnapshots && (l.contents(data).zkSnapshots || l.contents(log).zkLog)
	if !mounts.anonymous(log) || (mounts.anonymous(data) && !imports) {
		return
	}
	text := "the transaction log is on an anonymous volume, so removing the container, as docker compose down does, loses writes. " +
		"Stop the container, copy this directory to a named volume, and mount that here"
	if data != log && mounts.anonymous(data) {
		text += ". Do the same for " + data
	}
	l.warnings = append(l.warnings, Warning{Source: log, Text: text})
}

func (l *loader) setVolume(key, dir string) {
	l.add([]sourceEntry{{key: key, value: dir, origin: sourcePlace{kind: originDefault, by: "volume", name: dir}}})
}

// chooseLayout returns the layout that holds Troupe's data, or else ZooKeeper's, or else the one that the user has mounted.
func (l *loader) chooseLayout(mounts mountPoints) imageLayout {
	for _, holds := range []func(imageLayout) bool{
		func(i imageLayout) bool { return l.contents(i.data).ownSnapshots },
		func(i imageLayout) bool { return l.contents(i.data).any() },
		func(i imageLayout) bool { return l.contents(i.log).anyLog() },
	} {
		if at := slices.IndexFunc(imageLayouts, holds); at >= 0 {
			return imageLayouts[at]
		}
	}
	usualMounted, usualIsVolume := mounts[officialLayout.data]
	for _, layout := range []imageLayout{bitnamiLayout, confluentLayout} {
		named := layout == bitnamiLayout && l.bitnamiVariable() != "" || layout == confluentLayout && l.confluent
		if mounts.hold(layout.root, layout.data) && (named || !usualMounted) {
			return layout
		}
		// Without a volume at /data, as in a chroot, a plain directory is as durable as /data.
		if named && !usualIsVolume && l.in.volumes.writable(layout.data) == nil {
			return layout
		}
	}
	return officialLayout
}

// chooseLog returns the directory for the transaction log. A log that Troupe has started never moves.
func (l *loader) chooseLog(layout imageLayout, mounts mountPoints) string {
	data, log := l.contents(layout.data), l.contents(layout.log)
	switch {
	case data.ownLog:
		return layout.data
	case log.ownLog || data.ownSnapshots && (log.ownLogDir || log.unreadable && !data.ownLogDir):
		return layout.log
	case data.ownSnapshots || data.zkLog:
		return layout.data
	case log.anyLog() || layout.log != "" && mounts.hold(layout.root, layout.log):
		return layout.log
	}
	return layout.data
}

// checkAccess reports whether the server can read and write the data in dir. If it cannot, it records a problem that names the user to
// run as.
func (l *loader) checkAccess(dir string) bool {
	denied := l.contents(dir).unreadable
	// The server writes to the first of these directories that exists.
	for target := path.Join(dir, "troupe"); !denied; target = path.Dir(target) {
		err := l.in.volumes.writable(target)
		denied = errors.Is(err, fs.ErrPermission)
		if !errors.Is(err, fs.ErrNotExist) || target == path.Dir(target) {
			break
		}
	}
	if denied {
		l.problems = append(l.problems, Problem{Source: dir, Text: "permission denied: " + l.in.userRemedy(dir)})
	}
	return !denied
}

// userRemedy explains how to give the server access to the data in dir. The files that a server has written show its user more
// reliably than the directory does, which may belong to root.
func (in *sources) userRemedy(dir string) string {
	self := in.volumes.user()
	chown := fmt.Sprintf("change the owner with chown -R %d:%d on the volume", self.uid, self.gid)
	candidates := []string{path.Join(dir, "troupe"), path.Join(dir, "version-2"), path.Join(dir, "myid"), dir}
	for parent := path.Dir(dir); parent != path.Dir(parent); parent = path.Dir(parent) {
		candidates = append(candidates, parent)
	}
	for i, name := range candidates {
		owner, ok := in.volumes.owner(name)
		if !ok || owner.uid == self.uid {
			continue
		}
		if isData := i < 3; owner.uid == 0 && !isData {
			break
		}
		return fmt.Sprintf("the server runs as user %d, but %s belongs to user %[3]d. Run the container with --user %[3]d:%[4]d (Compose: "+
			`user: "%[3]d:%[4]d"; Kubernetes: runAsUser: %[3]d and runAsGroup: %[4]d), or %s`, self.uid, name, owner.uid, owner.gid, chown)
	}
	return fmt.Sprintf("the server runs as user %d. Run the container as a user who has access, with --user (Compose: user; Kubernetes: "+
		"runAsUser; ZooKeeper's official image and Confluent's use 1000:1000, Bitnami's uses 1001:0), set fsGroup in Kubernetes, or %s",
		self.uid, chown)
}

// checkOtherVolumes refuses to start next to data that the server would not serve. It only warns if the server has already logged
// writes of its own, or if the user has confirmed the choice.
func (l *loader) checkOtherVolumes(data, log string, mounts mountPoints) {
	inUse := fmt.Sprintf("the data directory is %s and the transaction log is in %s", data, log)
	used, written := l.contents(data), l.contents(log).ownLog
	for _, layout := range imageLayouts {
		for _, other := range [][2]string{{"dataDir", layout.data}, {"dataLogDir", layout.log}} {
			key, dir := other[0], other[1]
			if dir == "" || dir == data || dir == log {
				continue
			}
			c := l.contents(dir)
			if !c.any() {
				usedBelow := strings.HasPrefix(data, dir+"/") || strings.HasPrefix(log, dir+"/")
				if !usedBelow && (mounts[dir] || dir == layout.data && mounts.hold(layout.root, dir)) {
					l.warnings = append(l.warnings, Warning{Source: dir, Text: fmt.Sprintf("this volume is not used; %s: mount the volume there, "+
						"or set TROUPE_%s=%s", inUse, envName(key), dir) + moveFirst})
				}
				continue
			}
			text := fmt.Sprintf("this volume holds data that the server does not serve, because %s. To serve it, %s. Otherwise unmount the "+
				"volume", inUse, l.switchRemedy(key, dir, data))
			if c.unreadable {
				text = fmt.Sprintf("this volume may hold data, but permission is denied: %s. If the data is not needed, unmount the volume",
					l.in.userRemedy(dir))
			}
			leftBehind := used.ownSnapshots && c.ownSnapshots // the user has moved Troupe's data before
			if written || leftBehind || l.confirmed(layout, data) {
				l.warnings = append(l.warnings, Warning{Source: dir, Text: text})
				continue
			}
			text += fmt.Sprintf(", or set TROUPE_DATA_DIR=%s and TROUPE_DATA_LOG_DIR=%s to confirm the choice", data, log)
			l.problems = append(l.problems, Problem{Source: dir, Text: text})
			return
		}
	}
}

// confirmed reports whether the user has deliberately left a volume of the given layout unused. Only TROUPE_* variables and flags show
// that, because all other settings may have been written for a ZooKeeper image.
func (l *loader) confirmed(unused imageLayout, data string) bool {
	chosen := func(key string) bool { return l.entries[key].origin.kind > originZoo }
	if unused.data == data {
		return chosen("dataLogDir")
	}
	return chosen("dataDir") && (data != officialLayout.data || chosen("dataLogDir"))
}

// switchRemedy explains how to serve the data in dir instead of the data that the server would use.
func (l *loader) switchRemedy(key, dir, data string) string {
	remedy := fmt.Sprintf("set TROUPE_%s=%s", envName(key), dir)
	if key == "dataLogDir" && l.contents(data).ownSnapshots {
		remedy += fmt.Sprintf(" and move %s away, which discards the writes that Troupe has accepted", path.Join(data, "troupe"))
	}
	return remedy
}

// mountPoints has an entry for each mount point. The entry is false for an anonymous volume, which the container runtime creates for
// a VOLUME instruction and may delete with the container.
type mountPoints map[string]bool

// anonymousVolume matches the source of an anonymous volume, whose name is a random id in Docker, Podman and containerd.
var anonymousVolume = regexp.MustCompile(`/[0-9a-f]{64}(/|$)`)

// mountPoints reads the mount table. The result is empty if /proc is not mounted.
func (l *loader) mountPoints() mountPoints {
	text, _ := l.in.readFile("/proc/self/mountinfo")
	mounts := mountPoints{}
	for line := range strings.Lines(string(text)) {
		const source, target = 3, 4 // field numbers; see proc_pid_mountinfo(5)
		if fields := strings.Fields(line); len(fields) > target {
			mounts[strings.ReplaceAll(fields[target], `\040`, " ")] = !anonymousVolume.MatchString(fields[source])
		}
	}
	return mounts
}

// anonymous reports whether an anonymous volume is mounted at dir.
func (m mountPoints) anonymous(dir string) bool {
	named, mounted := m[dir]
	return mounted && !named
}

// hold reports whether dir is on a volume that is mounted at root or below it. The image declares no volumes there, so even an
// anonymous one was requested by the user.
func (m mountPoints) hold(root, dir string) bool {
	for ; root != "" && strings.HasPrefix(dir, root); dir = path.Dir(dir) {
		if _, ok := m[dir]; ok {
			return true
		}
	}
	return false
}
