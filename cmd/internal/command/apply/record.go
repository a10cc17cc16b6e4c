package apply

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// There are two records. A host's record lists the files that any copy of the directory has installed there. The directory's record has
// what this copy has installed, which is the only evidence that its own files are newer than the host's.
const hostRecord = ".applied" // in the format of sha256sum

// digest returns the checksum of a file, or "" if there is no such file.
func (f files) digest(name string) string {
	if !f.has(name) {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(f[name]))
}

// checksums returns the contents of a host's record for these files.
func (f files) checksums() (record []byte) {
	for _, name := range f.names() {
		record = fmt.Appendf(record, "%s  %s\n", f.digest(name), name)
	}
	return record
}

// parseChecksums returns the digests in a host's record, by file name.
func parseChecksums(record []byte) map[string]string {
	digests := map[string]string{}
	for line := range strings.Lines(string(record)) {
		if digest, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "  "); ok {
			digests[name] = digest
		}
	}
	return digests
}

// record is the directory's record.
type record struct {
	provision.Applied
	path string
}

func loadRecord(dir *provision.Directory) (*record, error) {
	applied, err := provision.LoadApplied(dir.Path)
	return &record{applied, dir.Admin(provision.AppliedFile)}, err
}

// knows reports whether this copy of the directory has left a host's file with a digest.
func (r *record) knows(host, name, digest string) bool {
	known, listed := r.Hosts[host][name]
	return slices.Contains(known, digest) || (!listed && digest == "")
}

// digestsOf returns the digests that each file has in any of the states.
func digestsOf(states ...files) map[string][]string {
	known := map[string][]string{}
	for _, state := range states {
		for name := range state {
			known[name] = nil
			for _, other := range states {
				known[name] = slices.Compact(append(known[name], other.digest(name)))
			}
		}
	}
	return known
}

// remember stores that a host has one of the states, or a mixture of them.
func (r *record) remember(host string, states ...files) error {
	r.Hosts[host] = digestsOf(states...)
	return r.setRemoved(host, false)
}

// setRemoved stores whether the removal of a host is complete.
func (r *record) setRemoved(host string, removed bool) error {
	r.Removed = slices.DeleteFunc(r.Removed, func(other string) bool { return other == host })
	if removed {
		r.Removed = append(r.Removed, host)
	}
	if r.Hosts[host] == nil {
		r.Hosts[host] = map[string][]string{}
	}
	return r.save()
}

func (r *record) save() error {
	text, err := json.MarshalIndent(r.Applied, "", "  ")
	if err != nil {
		return err
	}
	return disk.WriteFileAtomic(disk.OSFS{}, r.path, append(text, '\n'))
}
