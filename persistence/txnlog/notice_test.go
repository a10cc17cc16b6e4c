package txnlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestNoticeCounts(t *testing.T) {
	for intact, want := range map[int]string{0: "no intact records;", 1: "1 intact record;", 2: "2 intact records;"} {
		if text := (Notice{File: "f", Bytes: 1, Intact: intact}).String(); !strings.Contains(text, ": truncating 1 byte with "+want) {
			t.Errorf("%d: %q", intact, text)
		}
	}
}

// TestRemedyIsOneShellWord lets the command be pasted whatever the folder is called.
func TestRemedyIsOneShellWord(t *testing.T) {
	for file, want := range map[string]string{
		"/var/lib/troupe/log.1":  "--cut /var/lib/troupe/log.1@64",
		"/my data/log.1":         "--cut '/my data/log.1@64'",
		"/it's $HOME/log.1":      `--cut '/it'\''s $HOME/log.1@64'`,
		"/daten/größe;rm/log.1":  "--cut '/daten/größe;rm/log.1@64'",
		"~x/log.1":               "--cut '~x/log.1@64'",
		"/a-b_c+d:e%f,g=h/log.1": "--cut /a-b_c+d:e%f,g=h/log.1@64",
	} {
		if text := CutRemedy(file, 64); !strings.HasSuffix(text, " "+want) {
			t.Errorf("%s: %q", file, text)
		}
	}
}

// TestRemedyForNewerFormat asks for the other release before anything is given up: the file is whole.
func TestRemedyForNewerFormat(t *testing.T) {
	header := encodeSegmentHeader(disktest.DatabaseID, 1, 0, 0)
	newer := bytes.Clone(header)
	newer[11] = formatVersion + 1
	binary.BigEndian.PutUint32(newer[60:], crc32.Checksum(newer[:60], disk.Castagnoli))
	record := appendRecord(bytes.Clone(header), segmentSeed(header), headerSize, 3, 1, headerSize, nil)
	for name, file := range map[string][]byte{"version 2": newer, "kind 3": record} {
		m := disktest.New(t, logDir)
		disktest.Must(t, disk.WriteFileAtomic(m, path.Join(logDir, segmentName(1)), file))
		_, _, err := readLog(m, logDir, 0)
		var damage *disk.DamageError
		if !errors.As(err, &damage) || !strings.HasPrefix(damage.Remedy, "run the release of troupe that wrote the file") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
