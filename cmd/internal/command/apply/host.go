package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/members"
)

// A host is a host of the directory, and what is known of its machine. The fields follow the changes that the command makes.
type host struct {
	provision.Host
	wanted files
	err    error // why the host is left out

	installed files  // those that are wanted or recorded
	record    []byte // nil if it has none
	running   bool
	enabled   bool
	program   string    // that the service runs; "" if there is no service
	software  selection // that differs
	marked    bool      // an earlier run has installed changes, and has not seen the member restart with them
	outdated  bool      // the member reports a pending restart

	lacksData bool     // the wanted data directories have no data
	writable  []string // the directories to which the service may write

	version     string // the output of troupe version, by the installed binary
	nextVersion string // that of troupe version --all, by the binary that it would run
	checkOutput string // the warnings and errors of troupe serve --check
	doubtful    bool   // that check has failed, although the server would start
}

// inspect reads the state of the machine, and checks the wanted files and software there.
func (h *host) inspect(ctx context.Context, s *software, timeout time.Duration) error {
	outputs := settingsIn(h.wanted).Outputs()
	data := []string{path.Join(outputs["dataDir"], "troupe"), path.Join(cmp.Or(outputs["dataLogDir"], outputs["dataDir"]), "troupe/log")}
	input := files{"names": lines(h.wanted.names()), "data": lines(data)}
	for name, data := range h.wanted {
		input["files/"+name] = data
	}
	s.addTo(input, s.all())
	result, err := runScript(ctx, h.Name, actionInspect, input, timeout)
	if err != nil {
		return err
	}
	h.installed = result.below("files")
	h.record = h.installed[hostRecord]
	maps.DeleteFunc(h.installed, func(name string, _ []byte) bool { return name == hostRecord || !provision.IsFileName(name) })
	h.running = result.has("running")
	h.enabled = result.has("enabled")
	h.marked = result.has("restart-pending")
	h.software = selection{result.has("install-package"), result.has("install-binary"), result.has("remove-binary")}
	h.lacksData = result.has("lacks-data")
	h.writable = append(strings.Fields(string(result["writable"])), "/var/lib/troupe", "/var/log/troupe")
	h.version = string(result["version"])
	h.nextVersion = string(result["next-version"])
	h.checkOutput = strings.TrimSpace(string(result["check"]))
	h.doubtful = result.has("doubtful")
	command := strings.Fields(string(result["command"]))
	if len(command) > 0 {
		h.program = command[0]
	}
	switch configPath := path.Join(provision.InstallDir, provision.ConfigFile); {
	case h.program != "" && (!slices.Contains(command, "serve") || !slices.Contains(command, configPath)):
		return fmt.Errorf("its service must have the arguments serve %s: see systemctl cat troupe", configPath)
	case !members.Supported(release(h.nextVersion)):
		return fmt.Errorf("it would run Troupe %s, and the oldest supported release is %s", release(h.nextVersion), members.OldestRelease)
	case result.has("rejected"):
		return errors.New("the server would not start: " + h.checkOutput)
	}
	return h.checkObsolete()
}

// checkObsolete fails if the settings name a file that would be removed. The check on the host still sees that file.
func (h *host) checkObsolete() error {
	paths := settingsIn(h.wanted).Paths(provision.InstallDir)
	for _, name := range h.installed.names() {
		if _, named := paths[path.Join(provision.InstallDir, name)]; named && !h.wanted.has(name) {
			return fmt.Errorf("its zoo.cfg names %s, which its directory lacks", name)
		}
	}
	return nil
}

// checkOutputs returns the reasons not to let a host write to other places than before.
func (h *host) checkOutputs() (list []string) {
	old := settingsIn(h.installed).Outputs()
	next := settingsIn(h.wanted).Outputs()
	moves := old["dataDir"] != next["dataDir"] || old["dataLogDir"] != next["dataLogDir"]
	if moves && h.installed.has(provision.MemberKeyStore) && (h.running || h.lacksData) {
		list = append(list, h.Name+" would start without its data: stop it, and move the data to the new dataDir or dataLogDir first")
	}
	for _, key := range slices.Sorted(maps.Keys(next)) {
		contains := func(dir string) bool {
			return strings.HasPrefix(next[key]+"/", strings.TrimSuffix(strings.TrimLeft(dir, "-+"), "/")+"/")
		}
		if next[key] != old[key] && !slices.ContainsFunc(h.writable, contains) {
			list = append(list, fmt.Sprintf("the service on %s cannot write to %s: add its directory to ReadWritePaths with systemctl edit troupe",
				h.Name, next[key]))
		}
	}
	return list
}

func settingsIn(f files) config.Values { return config.ParseValues(f[provision.ConfigFile]) }

// release returns the release in the output of troupe version.
func release(version string) string {
	line, _, _ := strings.Cut(version, "\n")
	return cmp.Or(strings.TrimPrefix(line, "troupe "), "none")
}

// stagesIn returns the stages in the output of troupe version, and whether each of them always runs.
func stagesIn(version string) map[string]bool {
	stages := map[string]bool{}
	_, table, _ := strings.Cut(version, "\nstage ")
	_, rows, _ := strings.Cut(table, "\n")
	for row := range strings.Lines(rows) {
		id, _, _ := strings.Cut(row, " ")
		stages[id] = strings.HasSuffix(row, " always\n")
	}
	return stages
}

// differing returns the names of the files in which two sets differ.
func differing(a, b files) []string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return slices.DeleteFunc(all.names(), func(name string) bool { return a.digest(name) == b.digest(name) })
}

// changesProgram reports whether the software replaces the binary that the service runs.
func (h *host) changesProgram() bool {
	return h.software.installBinary || h.software.removeBinary || (h.software.installPackage && !h.keepsCustomBuild())
}

// keepsCustomBuild reports whether the service continues with an installed binary that is not the package's.
func (h *host) keepsCustomBuild() bool {
	return h.program != "" && h.program != packagedProgram && !h.software.installBinary && !h.software.removeBinary
}

// needsRestart reports whether a running server would not use all that is wanted.
func (h *host) needsRestart() bool {
	return h.marked || h.outdated || h.changesProgram() || slices.ContainsFunc(differing(h.installed, h.wanted), h.fileNeedsRestart)
}

// fileNeedsRestart reports whether the change of a file needs a restart. A file that no setting names may be an EnvironmentFile or a
// keytab, so it does.
func (h *host) fileNeedsRestart(name string) bool {
	old := settingsIn(h.installed)
	next := settingsIn(h.wanted)
	if name == provision.ConfigFile {
		return slices.ContainsFunc(old.ChangesTo(next), func(c config.Change) bool { return c.Restart })
	}
	if strings.EqualFold(old["client.certReload"], "false") && (name == provision.MemberKeyStore || name == provision.ClientTrustFile) {
		return true
	}
	paths := next.Paths(provision.InstallDir)
	for ; name != "."; name = path.Dir(name) {
		if atStart, named := paths[path.Join(provision.InstallDir, name)]; named {
			return atStart
		}
	}
	return true
}
