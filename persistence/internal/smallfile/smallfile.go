package smallfile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// The names of the files.
const (
	Format        = "format"
	AcceptedEpoch = "acceptedEpoch"
	CurrentEpoch  = "currentEpoch"
	Identity      = "identity"
	Membership    = "membership"
	Origin        = "origin"
	LogEnd        = "endOfLog"
	Order         = "recovery"
	ImportMark    = "imported"
	Following     = "following"
	FollowingPeer = "followingPeer"
)

// MaxBytes limits the size of a file. The memberships of 255 servers are far smaller.
const MaxBytes = 4 << 20

// Mirrored lists the files that a running server compares with their copies in memory. Only the store writes them, so any difference is
// damage. Package logend does the same for its file.
var Mirrored = []string{Format, AcceptedEpoch, CurrentEpoch, Identity, Membership, Origin, ImportMark, Following}

// repairRemedy is for the files that a member repairs. Removing one would erase the evidence that something is lost.
const repairRemedy = "an ensemble with other voters repairs the file, so leave it in place; on a single server, remove it"

// table has the subject of each file, and the remedy for its damage. The readers of a file without a remedy ignore damage.
var table = map[string]struct{ subject, remedy string }{
	Format: {"the format file",
		"restore the file from a copy, or remove it so that the next start rebuilds it from the snapshots and the log"},
	AcceptedEpoch: {"the accepted epoch", repairRemedy},
	CurrentEpoch:  {"the current epoch", repairRemedy},
	Identity:      {"the identity of the data directory", repairRemedy},
	Membership: {"the membership of the ensemble",
		"restore the file from a copy, or list the current members and standaloneEnabled=false in the configuration and remove the file"},
	Origin:     {"the record of whether this data was written standalone", "remove the file"},
	LogEnd:     {"the endOfLog file", "leave the file in place: the server repairs it, in an ensemble once the other members are running"},
	Order:      {"the pending recovery order", "remove the file and run troupe recover again"},
	ImportMark: {"the import mark", ""},
	Following: {"the record of whether this server has taken over from ZooKeeper",
		"copy the file from another member of this server's ensemble"},
	FollowingPeer: {"the record of which member follows ZooKeeper",
		"make sure that followZookeeper is set on all members or on none, then delete the file"},
}

// Encode returns the contents of a file with a text. The checksum ends a single line, or follows complete lines.
func Encode(text string) []byte {
	separator := " "
	if strings.HasSuffix(text, "\n") {
		separator = ""
	}
	return fmt.Appendf(nil, "%s%scrc32c=%08x\n", text, separator, crc32.Checksum([]byte(text), disk.Castagnoli))
}

// Dir is a directory with small files.
type Dir struct {
	FS   disk.FS
	Name string
}

// Path returns the path of a file.
func (d Dir) Path(name string) string { return path.Join(d.Name, name) }

// Has reports whether a file may exist.
func (d Dir) Has(name string) bool {
	_, err := d.FS.Stat(d.Path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// Read passes the text of a file to parse, and reports whether that has succeeded. A missing file is not an error. A wrong checksum or an
// error of parse is a *disk.DamageError.
func (d Dir) Read(name string, parse func(text string) error) (found bool, err error) {
	b, err := disk.ReadSmallFile(d.FS, d.Path(name), MaxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read %s: %w", table[name].subject, err)
	}
	text := strings.TrimSuffix(string(b[:max(bytes.LastIndex(b, []byte("crc32c=")), 0)]), " ")
	err = errors.New("checksum mismatch")
	if bytes.Equal(b, Encode(text)) {
		err = parse(text)
	}
	if err != nil {
		return false, &disk.DamageError{File: d.Path(name), What: err.Error(), Lost: table[name].subject, Remedy: table[name].remedy}
	}
	return true, nil
}

// Write replaces a file durably and atomically.
func (d Dir) Write(name, text string) error {
	if err := disk.WriteFileAtomic(d.FS, d.Path(name), Encode(text)); err != nil {
		return fmt.Errorf("write %s: %w", table[name].subject, err)
	}
	return nil
}

// Remove durably removes a file, if it exists.
func (d Dir) Remove(name string) error {
	return errors.Join(disk.RemoveIfExists(d.FS, d.Path(name)), disk.SyncNames(d.FS, d.Name))
}
