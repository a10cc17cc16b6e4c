package txnlog

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Errors of the log. After disk.ErrFull and ErrOrder the log still works.
var (
	// ErrFailed marks the error of a log that has met a failed write or fsync.
	// Every later call returns it: what is on disk is no longer known, and only a
	// new start, which reads what is there, can find out.
	ErrFailed = errors.New("the transaction log has failed and accepts no more records")
	// ErrOrder says that a record does not follow the one before it; a bug.
	ErrOrder = errors.New("zxid out of order")
	// ErrClosed says that the log was closed.
	ErrClosed = errors.New("the transaction log is closed")
	// ErrEndNotRecorded is returned by Options.Ends if it could not record the end, and any remaining record is not beyond it. The
	// log continues, and calls Ends again after the fsync of the next batch.
	ErrEndNotRecorded = errors.New("the end of the transaction log was not recorded")
)

// Options describes a transaction log.
type Options struct {
	FS         disk.FS
	Dir        string // folder of the segments; it must exist
	DatabaseID uint64 // written into each segment; must match those that exist
	// SegmentBytes is where the log rolls to the next segment. A record that is
	// larger gets a segment of its own size.
	SegmentBytes int64
	// GrowBytes is how much of a segment is reserved at a time, when half of what was
	// reserved before is used. 0 means SegmentBytes: all of it, which costs least.
	// ZooKeeper calls it preAllocSize.
	GrowBytes int64
	// MinFreeBytes must stay free on the disk behind a preallocation, as room for
	// snapshots and for the system.
	MinFreeBytes int64
	// ZeroAheadBytes of zeros are written ahead of the records while batches are
	// small. The first write to a preallocated block makes the file system note in its
	// journal that the block is in use; a block that holds zeros already is spared
	// that, which takes a third off the time of an fsync. 0 turns it off. A batch counts
	// as small up to an eighth of this.
	ZeroAheadBytes int64
	// Covered is the zxid of a snapshot that was found to be whole, 0 for none. Damage
	// to records that are in it as well does not stop the log from being opened.
	Covered uint64
	// NoSync skips the fsync of each batch (ZooKeeper's forceSync=no): a power cut
	// then loses acknowledged writes. Rolling still syncs.
	NoSync bool
	// Ends is called with the end of the log, so that a missing log can be detected: when a segment has received its first records,
	// when the log is opened or closed, and with the future end before records are removed. It may be nil. An error other than
	// ErrEndNotRecorded fails the log.
	Ends func(End) error
	// Durable is called with the end of the log after the fsync of each batch, and must not block. It may be nil.
	Durable func(End)
	// Written receives the length of the newest segment after each batch. It may be nil.
	Written *Extent
}

// End says how far a log goes, durably.
type End struct {
	First  uint64 // zxid in the name of the newest segment; 0: there is none
	Last   uint64 // zxid up to which everything is durable
	Closed bool   // there is nothing behind Last
}

// Limits of Options.SegmentBytes. The upper one keeps every offset in the 32
// bits that a record has for it.
const (
	MinSegmentBytes = 4 << 10
	MaxSegmentBytes = 2 << 30
	// MaxZeroAheadBytes is the upper limit of Options.ZeroAheadBytes.
	MaxZeroAheadBytes = 16 << 20
	// MaxRecordBytes is the largest body that Append takes.
	MaxRecordBytes = 1 << 30
)

// DefaultOptions returns the defaults; FS, Dir and DatabaseID are the caller's.
func DefaultOptions() Options {
	return Options{SegmentBytes: 64 << 20, MinFreeBytes: 16 << 20, ZeroAheadBytes: 512 << 10}
}

// Validate reports the first option that is out of range.
func (o Options) Validate() error {
	switch {
	case o.FS == nil:
		return errors.New("log options: FS is required")
	case o.Dir == "":
		return errors.New("log options: Dir is required")
	case o.DatabaseID == 0:
		return errors.New("log options: DatabaseID must not be 0")
	case o.SegmentBytes < MinSegmentBytes || o.SegmentBytes > MaxSegmentBytes:
		return fmt.Errorf("log options: SegmentBytes is %d, "+
			"but must be between %d and %d", o.SegmentBytes, MinSegmentBytes, int64(MaxSegmentBytes))
	case o.GrowBytes < 0:
		return fmt.Errorf("log options: GrowBytes is %d, but must not be negative", o.GrowBytes)
	case o.MinFreeBytes < 0:
		return fmt.Errorf("log options: MinFreeBytes is %d, but must not be negative", o.MinFreeBytes)
	case o.ZeroAheadBytes < 0 || o.ZeroAheadBytes > MaxZeroAheadBytes:
		return fmt.Errorf("log options: ZeroAheadBytes is %d, but must be between 0 and %d", o.ZeroAheadBytes, MaxZeroAheadBytes)
	}
	return nil
}

// Log is the transaction log, open for appending. It has one owner: all methods
// must be called by one goroutine at a time, except LastZxid and SyncedZxid,
// which any goroutine may call at any time.
//
// The owner appends as many records as it has at hand, which costs no system call,
// then calls Sync, which writes them with one write and one fdatasync, then
// acknowledges them.
type Log struct {
	o   Options
	err error // once set, returned by everything

	cur      disk.File // segment being written; nil before the first record and after a roll
	curPath  string
	probe    disk.Probe // of curPath
	curFirst uint64
	seed     uint32
	chain    uint64 // zxid of the last record in the log; LastZxid is beyond it after StartAfter
	alloc    int64  // size reserved for cur
	off      int64  // where buf goes
	durable  int64  // bytes of cur that an fsync has covered; what records attest
	marked   bool   // cur ends with a mark
	buf      []byte // encoded records, not yet written
	zeroed   int64  // bytes of cur that hold records or written zeros
	typical  int64  // moving average of the bytes in a batch
	moved    int64  // bytes of cur that were written back; only with NoSync

	empty *Segment // a segment without records that a crash left; beginSegment replaces it

	told     uint64 // first zxid of the segment that Ends was told of last
	retryEnd bool   // the last call of Ends returned ErrEndNotRecorded

	next      disk.File // reserved space for the segment after cur
	nextAlloc int64
	fullErr   error // why next could not be reserved, nil if it was not tried or succeeded

	last   atomic.Uint64 // zxid of the last appended record
	synced atomic.Uint64 // zxid of the last durable record
}

// flushBytes bounds the buffer: a batch that grows beyond it is written early,
// though not yet synced.
const flushBytes = 4 << 20

// Append adds a transaction to the current batch. Its zxid must follow the last
// one: next counter of the same epoch, or the first of a later one. The body is
// copied. The record is durable only after Sync.
//
// With disk.ErrFull the record was not accepted and the log still works; with
// ErrOrder likewise. Any other error means that the log has failed.
func (l *Log) Append(zxid uint64, body []byte) error {
	if l.err != nil {
		return l.err
	}
	if last := l.last.Load(); !messages.Zxid(zxid).Follows(messages.Zxid(last)) {
		return fmt.Errorf("append zxid %s after %s: %w", messages.Zxid(zxid), messages.Zxid(last), ErrOrder)
	}
	if len(body) > MaxRecordBytes {
		return fmt.Errorf("append zxid %s: body of %d bytes exceeds the maximum of %d", messages.Zxid(zxid), len(body), MaxRecordBytes)
	}
	need := recordSize(len(body))
	// There is always room left for the mark that ends a segment.
	if l.cur == nil || l.off+int64(len(l.buf))+need+recordSize(0) > l.end() {
		if err := l.makeRoom(zxid, need); err != nil {
			return err
		}
	}
	at := l.off + int64(len(l.buf))
	l.buf = appendRecord(l.buf, l.seed, at, recordTxn, zxid, l.durable, body)
	l.marked, l.chain = false, zxid
	l.last.Store(zxid)
	if len(l.buf) > flushBytes {
		return l.Flush()
	}
	return nil
}

// Flush writes the current batch with one write. The bytes survive the end of this
// process, but not a power cut.
func (l *Log) Flush() error {
	if l.err != nil {
		return l.err
	}
	if len(l.buf) == 0 {
		return nil
	}
	n, err := l.cur.WriteAt(l.buf, l.off)
	if err != nil {
		return l.fail(fmt.Errorf("write %d bytes at offset %d of log segment %s: %w", len(l.buf), l.off, l.curPath, err))
	}
	l.off += int64(n)
	l.buf = l.buf[:0]
	if cap(l.buf) > 2*flushBytes {
		l.buf = nil // one huge record must not hold its memory for ever
	}
	if l.marked { // a mark is short whatever the size of the batches
		return nil
	}
	return l.zeroAhead(int64(n))
}

// zeroPiece is the maximum size of one write of zeros. Linux caches a file in units (folios) as large as the writes that fill it. Each
// later batch marks a whole unit as dirty, so the kernel scans all of its blocks and charges them to the process as written.
const zeroPiece = 16 << 10

// zeroSource is shared by all logs. It is never written, so it occupies no physical memory.
var zeroSource [zeroPiece]byte

// zeroAhead writes the next stretch of zeros when half of the last one is used up.
// The fsync that follows anyway covers it. Large batches go without: for them the
// journal is a small part of the cost, and writing twice as much a large one. With
// fdatasync on ext4 both cost the same at some 64 KiB.
func (l *Log) zeroAhead(batch int64) error {
	ahead := l.o.ZeroAheadBytes
	l.zeroed = max(l.zeroed, l.off)
	l.typical += (min(batch, ahead) - l.typical) / 8
	if ahead == 0 || max(batch, l.typical) > ahead/8 || l.off+ahead/2 < l.zeroed || l.zeroed >= l.alloc {
		return nil
	}
	for end := min(l.zeroed+ahead, l.alloc); l.zeroed < end; {
		n, err := l.cur.WriteAt(zeroSource[:min(zeroPiece-l.zeroed%zeroPiece, end-l.zeroed)], l.zeroed)
		if err != nil {
			return l.fail(fmt.Errorf("write zeros at offset %d of log segment %s: %w", l.zeroed, l.curPath, err))
		}
		l.zeroed += int64(n)
	}
	return nil
}

// Sync flushes and returns when every appended record is durable. Having nothing
// to sync costs nothing. A failure is final (ErrFailed): a second fsync after a
// failed one can succeed without the data being on disk.
func (l *Log) Sync() error {
	if err := l.syncBatch(); err != nil {
		return err
	}
	l.reserveWhenLow()
	return nil
}

func (l *Log) syncBatch() error {
	if err := l.Flush(); err != nil {
		return err
	}
	if l.synced.Load() == l.last.Load() {
		return nil
	}
	if err := l.settle(); err != nil {
		return err
	}
	l.synced.Store(l.last.Load())
	l.o.Written.set(l.curFirst, l.off)
	return nil
}

// settle makes the batch durable, or, where that isn't wanted, leaves the next fsync little to do.
func (l *Log) settle() error {
	if l.o.NoSync {
		return l.writeBack()
	}
	if err := l.syncSegment(); err != nil {
		return err
	}
	end := End{First: l.curFirst, Last: l.last.Load()}
	if l.o.Durable != nil {
		l.o.Durable(end)
	}
	if l.told == l.curFirst && !l.retryEnd {
		return nil
	}
	return l.ends(end)
}

// writeBackBytes is how much of a segment may wait in the system's memory for an fsync.
const writeBackBytes = 1 << 20

func (l *Log) writeBack() error {
	from := max(l.moved, l.durable)
	if l.off-from < writeBackBytes {
		return nil
	}
	if err := l.cur.WriteBack(from, l.off-from); err != nil {
		return l.fail(fmt.Errorf("write back log segment %s: %w", l.curPath, err))
	}
	l.moved = l.off
	return nil
}

func (l *Log) ends(end End) error {
	l.told = end.First
	if l.o.Ends == nil {
		return nil
	}
	err := l.o.Ends(end)
	l.retryEnd = errors.Is(err, ErrEndNotRecorded)
	if err != nil && !l.retryEnd {
		return l.fail(err)
	}
	return nil
}

func (l *Log) syncSegment() error {
	if l.durable == l.off {
		return nil
	}
	if err := l.cur.Sync(); err != nil {
		return l.fail(fmt.Errorf("sync log segment %s: %w", l.curPath, err))
	}
	l.durable = l.off
	return nil
}

// Mark writes a record that attests the durability of all before it. Without it,
// damage to the very last batch cannot be told from a crash while writing it. An
// owner that has nothing more to append calls it after Sync; it costs a write and no
// fsync, and does nothing when there is nothing new to attest.
func (l *Log) Mark() error {
	if l.err != nil || l.cur == nil || len(l.buf) > 0 || l.durable != l.off || l.marked {
		return l.err
	}
	if l.off <= headerSize || l.off+recordSize(0) > l.alloc {
		return nil
	}
	l.marked = true
	l.buf = appendRecord(l.buf, l.seed, l.off, recordMark, l.last.Load(), l.durable, nil)
	return l.Flush()
}

// LastZxid returns the zxid of the last appended record, durable or not, or the
// one after which the log begins.
func (l *Log) LastZxid() uint64 { return l.last.Load() }

// SyncedZxid returns the zxid up to which everything is durable.
func (l *Log) SyncedZxid() uint64 { return l.synced.Load() }

// Size returns the bytes in use in the current segment, the unwritten batch
// included; 0 when no segment is open.
func (l *Log) Size() int64 {
	if l.cur == nil {
		return 0
	}
	return l.off + int64(len(l.buf))
}

// Close syncs, attests, gives back the reserved space and closes the files. A log
// that failed only closes them and returns its error.
func (l *Log) Close() error {
	if errors.Is(l.err, ErrClosed) {
		return nil
	}
	err := l.syncBatch()
	if err == nil {
		err = l.finishSegment()
	}
	if l.cur != nil {
		l.told = l.curFirst
	}
	if err == nil && l.told != 0 {
		err = l.ends(End{First: l.told, Last: l.last.Load(), Closed: true})
	}
	l.dropNext()
	if l.cur != nil {
		_ = l.cur.Close()
		l.cur = nil
	}
	if l.err == nil {
		l.err = ErrClosed
	}
	return err
}

// fail poisons the log.
func (l *Log) fail(err error) error {
	if l.err == nil {
		l.err = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	return l.err
}
