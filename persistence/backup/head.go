package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Layout of the backup header; see also persistence/FORMAT.md. All numbers are big-endian.
//
//	 0  magic "TRPEBKP\n"
//	 8  format version          uint32
//	12  length of the record    uint32
//	16  CRC32C of the record    uint32
//	20  zeros
//	60  CRC32C of 0..59         uint32
//	64  record, followed by the snapshot
const (
	magic         = "TRPEBKP\n"
	formatVersion = 1
	headerSize    = 64
	maxRecord     = 1 << 20 // in bytes; the membership text is the largest part
)

// Info describes a backup.
type Info struct {
	Zxid       messages.Zxid // the last transaction in the backup, which includes all earlier ones
	Time       time.Time     // when the backup was taken, by the server's clock, to the millisecond
	Release    string        // version of the server that took the backup
	Members    string        // the membership as clients read it from /zookeeper/config; "" for a standalone server
	Nodes      uint64
	Ephemerals uint64 // included in Nodes
	Sessions   uint64
	DataSize   uint64 // total bytes of paths and data, like ZooKeeper's approximate_data_size
	// FileBytes is the size of the file. It is not stored in the header.
	FileBytes int64

	Ensemble messages.EnsembleID // 0 if the ensemble had no id yet
	Timeline Timeline            // the timeline that Zxid belongs to
	// Incomplete marks a backup that no quorum has confirmed. It may lack acknowledged writes, and contain writes that were never
	// acknowledged.
	Incomplete bool
}

// Timeline is a part of an ensemble's history that starts with a recovery from quorum loss or with a restore. The zero value is the
// initial timeline.
type Timeline struct {
	Start  messages.Zxid `json:"start"`   // first zxid of the timeline, which also identifies it
	Parent messages.Zxid `json:"parent"`  // the Start field of the preceding timeline
	Fork   messages.Zxid `json:"fork"`    // last transaction inherited from the parent; 0 if unknown or if there is none
	TimeMs int64         `json:"time_ms"` // start time in milliseconds since 1970; 0 if unknown
}

// Of builds an Info from the summary of a tree or of a tree image.
func Of(s tree.Summary, at time.Time, release, members string) Info {
	return Info{
		Zxid: s.Zxid, Time: at.Truncate(time.Millisecond).UTC(), Release: release, Members: members,
		Nodes: uint64(s.Nodes), Ephemerals: uint64(s.Ephemerals), Sessions: uint64(s.Sessions), DataSize: uint64(s.DataSize),
	}
}

// In format version 1, the header record has a fixed number of values (infoValues), optionally followed by further values
// (originValues). Readers skip unknown values.
const (
	infoValues   = 8
	originValues = 6
)

// AppendHead appends a backup header to dst. The snapshot with the same zxid must follow it.
func AppendHead(dst []byte, i Info) []byte {
	values := infoValues
	if i.Ensemble != 0 || i.Timeline != (Timeline{}) || i.Incomplete {
		values += originValues
	}
	record := msgpack.Buffer(nil).Array(values).Uint(uint64(i.Zxid)).Int(i.Time.UnixMilli()).Str(i.Release).Str(i.Members).
		Uint(i.Nodes).Uint(i.Ephemerals).Uint(i.Sessions).Uint(i.DataSize)
	if t := i.Timeline; values > infoValues {
		record = record.Uint(uint64(i.Ensemble)).Uint(uint64(t.Start)).Uint(uint64(t.Parent)).Uint(uint64(t.Fork)).Int(t.TimeMs).
			Bool(i.Incomplete)
	}
	head := make([]byte, headerSize)
	copy(head, magic)
	binary.BigEndian.PutUint32(head[8:], formatVersion)
	binary.BigEndian.PutUint32(head[12:], uint32(len(record)))
	binary.BigEndian.PutUint32(head[16:], crc32.Checksum(record, disk.Castagnoli))
	binary.BigEndian.PutUint32(head[60:], crc32.Checksum(head[:60], disk.Castagnoli))
	return append(append(dst, head...), record...)
}

// ErrNoBackup reports that a file does not start like a backup.
var ErrNoBackup = errors.New("is not a backup")

// ReadHead reads a backup header, and returns its contents and its length in bytes. name identifies the file or stream in errors.
func ReadHead(in io.Reader, name string) (Info, int64, error) {
	head := make([]byte, headerSize)
	n, err := io.ReadFull(in, head)
	switch {
	case n >= len(magic) && string(head[:len(magic)]) != magic, n < len(magic) && isEnd(err):
		return Info{}, 0, fmt.Errorf("%s %w: it does not start with the header that `troupe backup save` writes", name, ErrNoBackup)
	case isEnd(err):
		return Info{}, 0, damage(name, 0, "the backup header is truncated")
	case err != nil:
		return Info{}, 0, fmt.Errorf("read backup %s: %w", name, err)
	case crc32.Checksum(head[:60], disk.Castagnoli) != binary.BigEndian.Uint32(head[60:]):
		return Info{}, 0, damage(name, 0, "checksum mismatch in the backup header")
	}
	if v := binary.BigEndian.Uint32(head[8:]); v != formatVersion {
		return Info{}, 0, fmt.Errorf("backup %s has format version %d, but this release supports only version %d: use a newer release",
			name, v, formatVersion)
	}
	length := binary.BigEndian.Uint32(head[12:])
	if length > maxRecord {
		return Info{}, 0, damage(name, 0, fmt.Sprintf("the header record has %d bytes, but the maximum is %d", length, maxRecord))
	}
	record := make([]byte, length)
	if _, err := io.ReadFull(in, record); isEnd(err) {
		return Info{}, 0, damage(name, headerSize, "the backup header is truncated")
	} else if err != nil {
		return Info{}, 0, fmt.Errorf("read backup %s: %w", name, err)
	}
	if crc32.Checksum(record, disk.Castagnoli) != binary.BigEndian.Uint32(head[16:]) {
		return Info{}, 0, damage(name, headerSize, "checksum mismatch in the header record")
	}
	info, err := decodeInfo(record)
	if err != nil {
		return Info{}, 0, damage(name, headerSize, "cannot decode the header record: "+err.Error())
	}
	return info, headerSize + int64(length), nil
}

func decodeInfo(record []byte) (i Info, err error) {
	d := msgpack.NewReader(record)
	values := d.List(1)
	i = Info{Zxid: messages.Zxid(d.Uint()), Time: time.UnixMilli(d.Int()).UTC(), Release: string(d.Str()), Members: string(d.Str()),
		Nodes: d.Uint(), Ephemerals: d.Uint(), Sessions: d.Uint(), DataSize: d.Uint()}
	if values >= infoValues+originValues {
		i.Ensemble = messages.EnsembleID(d.Uint())
		i.Timeline = Timeline{Start: messages.Zxid(d.Uint()), Parent: messages.Zxid(d.Uint()), Fork: messages.Zxid(d.Uint()), TimeMs: d.Int()}
		i.Incomplete = d.Bool()
	}
	if d.Err() == nil && values < infoValues {
		err = fmt.Errorf("found %d values, expected at least %d", values, infoValues)
	}
	if d.Err() != nil || values == infoValues || values == infoValues+originValues {
		err = d.End()
	}
	return i, err
}
