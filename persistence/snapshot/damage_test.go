package snapshot

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

const snapDir = "/snapshots"

// TestSnapshotDamageEverywhere flips bits of every single byte of a snapshot with
// several blocks: none may go unnoticed, and each is reported where it is.
func TestSnapshotDamageEverywhere(t *testing.T) {
	for _, compress := range []bool{false, true} {
		fsys := disktest.New(t, snapDir)
		info := writeSnapshot(t, Options{FS: fsys, Dir: snapDir, Zxid: 7, Compress: compress, BlockBytes: 20}, 16)
		blocks := blockOffsets(t, fsys, info)
		if len(blocks) < 7 {
			t.Fatalf("blocks at %v", blocks)
		}
		for off := range info.FileBytes {
			bits := byte(1) << (off % 8)
			disktest.Flip(t, fsys, info.Path, off, bits)
			_, err := Validate(fsys, info.Path, disktest.DatabaseID)
			want := slices.IndexFunc(blocks, func(b int64) bool { return b > off }) - 1
			var damage *disk.DamageError
			if !errors.As(err, &damage) || damage.File != info.Path || damage.Remedy == "" {
				t.Fatalf("byte %d: %v", off, err)
			}
			if damage.Offset != blocks[want] {
				t.Errorf("byte %d: reported at %d, want %d: %v", off, damage.Offset, blocks[want], err)
			}
			disktest.Flip(t, fsys, info.Path, off, bits)
		}
		_, err := Validate(fsys, info.Path, disktest.DatabaseID)
		disktest.Must(t, err)
	}
}

// blockOffsets returns where header, blocks and trailer begin, and the file's end.
func blockOffsets(t *testing.T, fsys disk.FS, info Info) []int64 {
	t.Helper()
	f, err := fsys.Open(info.Path)
	disktest.Must(t, err)
	defer f.Close()
	offs := []int64{0}
	for at := int64(headerSize); ; {
		offs = append(offs, at)
		var b [4]byte
		_, err := f.ReadAt(b[:], at+4)
		disktest.Must(t, err)
		stored := int64(binary.BigEndian.Uint32(b[:]))
		if stored == 0 {
			return append(offs, info.FileBytes)
		}
		at += blockHeaderSize + stored
	}
}

// TestSnapshotCutAnywhere shortens or lengthens the file.
func TestSnapshotCutAnywhere(t *testing.T) {
	fsys := disktest.New(t, snapDir)
	info := writeSnapshot(t, Options{FS: fsys, Dir: snapDir, Zxid: 7, BlockBytes: 20}, 16)
	for size := range info.FileBytes {
		c := fsys.CrashClone(nil)
		f, err := c.OpenRW(info.Path)
		disktest.Must(t, err)
		disktest.Must(t, f.Truncate(size))
		if _, err := Validate(c, info.Path, disktest.DatabaseID); !errors.Is(err, disk.ErrDamaged) {
			t.Errorf("cut to %d bytes: %v", size, err)
		}
	}
	f, err := fsys.OpenRW(info.Path)
	disktest.Must(t, err)
	disktest.Must(t, f.Truncate(info.FileBytes+1))
	if _, err := Validate(fsys, info.Path, disktest.DatabaseID); !errors.Is(err, disk.ErrDamaged) {
		t.Errorf("a byte more: %v", err)
	}
}

// TestSnapshotBlocksMoved swaps, repeats and drops blocks that are each whole.
func TestSnapshotBlocksMoved(t *testing.T) {
	fsys := disktest.New(t, snapDir)
	info := writeSnapshot(t, Options{FS: fsys, Dir: snapDir, Zxid: 7, BlockBytes: 20}, 16)
	whole, err := disk.ReadSmallFile(fsys, info.Path, 1<<20)
	disktest.Must(t, err)
	offs := blockOffsets(t, fsys, info)
	part := func(i int) []byte { return whole[offs[i]:offs[i+1]] }
	last := len(offs) - 2
	for name, order := range map[string][]int{"swapped": {0, 2, 1}, "repeated": {0, 1, 1, 2}, "dropped": {0, 2}, "ended early": {0, 1}} {
		var b []byte
		for _, i := range order {
			b = append(b, part(i)...)
		}
		if name != "ended early" {
			for i := 3; i < last; i++ {
				b = append(b, part(i)...)
			}
		}
		b = append(b, part(last)...)
		disktest.Must(t, disk.WriteFileAtomic(fsys, info.Path, b))
		if _, err := Validate(fsys, info.Path, disktest.DatabaseID); !errors.Is(err, disk.ErrDamaged) {
			t.Errorf("blocks %s: %v", name, err)
		}
	}
}

func TestSnapshotForeign(t *testing.T) {
	fsys := disktest.New(t, snapDir)
	info := writeSnapshot(t, Options{FS: fsys, Dir: snapDir, Zxid: 7}, 3)
	if _, err := Open(fsys, info.Path, 99); !errors.Is(err, disk.ErrDamaged) || !strings.Contains(err.Error(), "belongs to database") {
		t.Errorf("another database: %v", err)
	}
	renamed := snapDir + "/" + fileName(8)
	disktest.Must(t, fsys.Rename(info.Path, renamed))
	if _, err := Open(fsys, renamed, disktest.DatabaseID); !errors.Is(err, disk.ErrDamaged) {
		t.Errorf("under another zxid's name: %v", err)
	}
}

// TestSnapshotHugeClaims gives blocks with valid checksums lengths that the file
// does not have: they must be refused before memory is taken for them.
func TestSnapshotHugeClaims(t *testing.T) {
	for name, c := range map[string]struct {
		compress           bool
		stored, raw, count uint32
	}{
		"stored":        {false, 0xffffffff, 10, 1},
		"raw":           {true, 10, 0xffffffff, 1},
		"raw, allowed":  {true, 10, MaxRecordBytes, 1},
		"records":       {false, 10, 10, 0xffffffff},
		"lengths":       {false, 10, 11, 1},
		"no records":    {false, 10, 10, 0},
		"record beyond": {false, 10, 10, 1},
	} {
		fsys := disktest.New(t, snapDir)
		b := encodeHeader(Options{DatabaseID: disktest.DatabaseID, Zxid: 7, Compress: c.compress})
		sum := crc32.Checksum(b, disk.Castagnoli)
		block := make([]byte, blockHeaderSize)
		binary.BigEndian.PutUint32(block[4:], c.stored)
		binary.BigEndian.PutUint32(block[8:], c.raw)
		binary.BigEndian.PutUint32(block[12:], c.count)
		block = append(block, 1, 0xff, 0xff, 0xff, 0xff, 0x7f, 0, 0, 0, 0)
		binary.BigEndian.PutUint32(block, crc32.Update(sum, disk.Castagnoli, block[4:]))
		file := snapDir + "/" + fileName(7)
		disktest.Must(t, disk.WriteFileAtomic(fsys, file, append(b, block...)))
		allocs := testing.AllocsPerRun(1, func() {
			if _, err := Validate(fsys, file, disktest.DatabaseID); !errors.Is(err, disk.ErrDamaged) {
				t.Errorf("%s: %v", name, err)
			}
		})
		if allocs > 5000 {
			t.Errorf("%s: %v allocations", name, allocs)
		}
	}
}

// TestSnapshotTrace pins the order that makes a half-written snapshot impossible.
func TestSnapshotTrace(t *testing.T) {
	f := disktest.NewFaultFS(disktest.New(t, snapDir))
	w, err := Create(Options{
		FS: f, Dir: snapDir, DatabaseID: disktest.DatabaseID, Zxid: 0x1f, BlockBytes: 100, SyncBytes: 200, WriteBackBytes: 100,
	})
	disktest.Must(t, err)
	for range 3 {
		disktest.Must(t, w.Append(1, make([]byte, 98)))
	}
	_, err = w.Commit()
	disktest.Must(t, err)
	w.Abort()
	const temp = "snapshot.000000000000001f.tmp"
	want := []string{
		"remove " + temp, "create " + temp, "write " + temp + " [0,64)",
		"write " + temp + " [64,180)", "writeback " + temp + " [0,180)", "write " + temp + " [180,296)", "sync " + temp,
		"write " + temp + " [296,412)", "writeback " + temp + " [296,412)", "write " + temp + " [412,444)", "sync " + temp,
		"rename " + temp + " snapshot.000000000000001f", "syncdir snapshots",
	}
	if got := f.TakeTrace(); !slices.Equal(got, want) {
		t.Errorf("trace:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestSnapshotFaults fails every operation in turn: there is an error, no file of
// the new zxid, no temporary file, and the older snapshot is untouched.
func TestSnapshotFaults(t *testing.T) {
	ops := []disktest.Op{disktest.OpCreate, disktest.OpWrite, disktest.OpWriteBack, disktest.OpSync, disktest.OpRename, disktest.OpClose}
	for _, op := range ops {
		for nth := 1; ; nth++ {
			m := disktest.New(t, snapDir)
			writeSnapshot(t, Options{FS: m, Dir: snapDir, Zxid: 5}, 3)
			f := disktest.NewFaultFS(m)
			f.Inject(disktest.Fault{Op: op, Nth: nth, Err: disktest.ErrIO, Short: 7})
			err := tryFaultySnapshot(f)
			if f.Failed() == 0 {
				break
			}
			if !errors.Is(err, disktest.ErrIO) {
				t.Errorf("%s %d: %v", op, nth, err)
			}
			names, err := m.ReadDir(snapDir)
			if err != nil || !slices.Equal(names, []string{fileName(5)}) {
				t.Errorf("%s %d leaves %v, %v", op, nth, names, err)
			}
		}
	}
}

func tryFaultySnapshot(fsys disk.FS) error {
	w, err := Create(Options{
		FS: fsys, Dir: snapDir, DatabaseID: disktest.DatabaseID, Zxid: 9, BlockBytes: 100, SyncBytes: 250, WriteBackBytes: 50,
	})
	if err != nil {
		return err
	}
	defer w.Abort()
	for i := range 6 {
		if err := w.Append(snapshotRecord(i * 50)); err != nil {
			return err
		}
	}
	_, err = w.Commit()
	return err
}

// TestSnapshotCrashes cuts the power after every change: what has the final name is
// valid, and once Commit has returned it is there.
func TestSnapshotCrashes(t *testing.T) {
	for changes := 0; ; changes++ {
		m := disktest.New(t, snapDir)
		f := disktest.NewFaultFS(m)
		f.CutPower(changes)
		err := tryFaultySnapshot(f)
		for seed := range uint64(30) {
			var rng *rand.Rand
			if seed > 0 {
				rng = rand.New(rand.NewPCG(seed, 0))
			}
			c := m.CrashClone(rng)
			list, listErr := List(c, snapDir)
			disktest.Must(t, listErr)
			if err == nil && len(list) != 1 {
				t.Errorf("seed %d: committed, but %d snapshots are there", seed, len(list))
			}
			for _, s := range list {
				if info, err := Validate(c, s.Path, disktest.DatabaseID); err != nil || info.Records != 6 {
					t.Errorf("%d changes, seed %d: %v", changes, seed, err)
				}
			}
		}
		if err == nil {
			return
		}
	}
}

func TestListSnapshots(t *testing.T) {
	m := disktest.New(t, snapDir)
	for _, zxid := range []uint64{3, 1 << 40, 0, 0xab} {
		writeSnapshot(t, Options{FS: m, Dir: snapDir, Zxid: zxid}, 1)
	}
	for _, name := range []string{"snapshot.1", "snapshot.00000000000000AB", "snapshot.0000000000000001.bak", "log.0000000000000001"} {
		_, err := m.Create(snapDir + "/" + name)
		disktest.Must(t, err)
	}
	list, err := List(m, snapDir)
	disktest.Must(t, err)
	var zxids []uint64
	for _, s := range list {
		zxids = append(zxids, s.Zxid)
	}
	if !slices.Equal(zxids, []uint64{1 << 40, 0xab, 3, 0}) {
		t.Errorf("%x", zxids)
	}
}

func TestSnapshotReadIsCheap(t *testing.T) {
	m := disktest.New(t, snapDir)
	info := writeSnapshot(t, Options{FS: m, Dir: snapDir, Zxid: 7}, 20000)
	allocs := testing.AllocsPerRun(3, func() {
		if _, err := Validate(m, info.Path, disktest.DatabaseID); err != nil {
			t.Fatal(err)
		}
	})
	if allocs > 100 {
		t.Errorf("%v allocations for %d records", allocs, info.Records)
	}
}
