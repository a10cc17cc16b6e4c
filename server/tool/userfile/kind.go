package userfile

import (
	"bytes"
	"fmt"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// Kind is a file format. Its value is the name that errors use for it.
type Kind string

// The formats that commands read and write.
const (
	Export   Kind = "a subtree export"
	Backup   Kind = "a backup"
	Snapshot Kind = "a snapshot"
	Log      Kind = "a transaction log"
	JSON     Kind = "a JSON file"
	HTML     Kind = "an HTML page"
	PNG      Kind = "a PNG image"
	Text     Kind = "a text file"
	Gzip     Kind = "a gzip file"
	// Encrypted is a file in the format of age. Source.Open decrypts it if a backup or a log is wanted.
	Encrypted Kind = "an encrypted file"

	unknown Kind = "a file of unknown format"
)

// headSize is the number of bytes from which the format is detected.
const headSize = 512

const gzipMagic = "\x1f\x8b"

var signatures = []struct {
	offset int
	magic  string
	kind   Kind
	hint   string // how to read such a file
}{
	{0, "TRPEBKP\n", Backup, "read it with troupe backup inspect or troupe backup restore"},
	{0, "TRPESNP\n", Snapshot, "read it with troupe snapshot dump"},
	{0, "TRPELOG\n", Log, "read it with troupe log dump"},
	{0, `{"format":"troupe-export/`, Export, "read it with troupe cli import"},
	{0, encryption.Magic, Encrypted, "pipe it through age -d"},
	{0, "-----BEGIN AGE ENCRYPTED FILE", "an armored encrypted file", "pipe it through age -d"},
	{0, "ZKSN", "a ZooKeeper snapshot", "pass its data directory to troupe import, or " + zookeeper.LoneSnapshotRemedy},
	{0, "ZKLG", "a ZooKeeper transaction log", "pass its data directory to troupe import"},
	{0, gzipMagic, Gzip, "it is compressed twice, so pipe it through zcat"},
	{0, "\x28\xb5\x2f\xfd", "a zstd file", "pipe it through zstdcat"},
	{0, "\xfd7zXZ\x00", "an xz file", "pipe it through xzcat"},
	{0, "BZh", "a bzip2 file", "pipe it through bzcat"},
	{0, "PK\x03\x04", "a zip archive", "extract the file first"},
	{257, "ustar", "a tar archive", "extract the file first"},
	{0, "\x89PNG", PNG, "specify another file"},
}

// detect returns the format of a file that starts with head. The hint is "" unless the format has a signature and is therefore certain.
func detect(head []byte) (kind Kind, hint string) {
	for _, s := range signatures {
		if len(head) > s.offset && bytes.HasPrefix(head[s.offset:], []byte(s.magic)) {
			return s.kind, s.hint
		}
	}
	text, err := textfile.Decode(head)
	text = bytes.TrimSpace(text)
	switch {
	case err != nil:
		return unknown, ""
	case bytes.HasPrefix(text, []byte("{")), bytes.HasPrefix(text, []byte("[")):
		return JSON, ""
	case bytes.HasPrefix(bytes.ToLower(text), []byte("<!doctype html")):
		return HTML, ""
	}
	return Text, ""
}

// checkKind rejects input that has another format. Unless strict is set, it rejects only a file with another format's signature, so
// that the format's own reader can report a damaged header precisely.
func checkKind(name string, head []byte, want Kind, strict bool) error {
	got, hint := detect(head)
	keeper := keeperfiles.CheckFile(name, head)
	switch {
	case len(head) == 0 && keeper == nil:
		return fmt.Errorf("%s is %w: expected %s", name, ErrEmpty, want)
	case (got == want && hint != "") || (got == Encrypted && (want == Backup || want == Log)):
		return nil
	case keeper != nil:
		return keeper
	case got == want:
		return nil
	case hint != "":
		return fmt.Errorf("%s is %s, not %s: %s", name, got, want, hint)
	case !strict:
		return nil
	case (want == Export || want == Text) && got != unknown: // an edited export may start with any of its lines
		return nil
	case want == Export || want == Text:
		return fmt.Errorf("%s is not %s: %w", name, want, textfile.ErrNUL)
	}
	return fmt.Errorf("%s is not %s: it does not start with the header of that format", name, want)
}
