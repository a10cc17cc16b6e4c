package modeltest

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// Txn is a committed transaction.
type Txn struct {
	Header messages.TxnHeader
	Body   messages.TxnBody
}

// Logs reconstructs the committed history of a service from the log files of its members. The zero value reads Troupe's logs. It is safe
// for concurrent use.
//
// No single log need be complete, and a log may end with transactions that were never committed. Logs therefore keeps every record that it
// reads, and follows the history backward from a zxid that is known to be committed. Within an epoch, the predecessor of a transaction has
// the previous counter. For the first transaction of an epoch, the logs that contain it show the predecessor.
//
// Each transaction must be read from some member before all have purged it. A standalone server reuses the zxids of transactions that it
// has lost, so a later read of a zxid replaces an earlier one.
type Logs struct {
	ZooKeeper bool // the files have ZooKeeper's format

	mu       sync.Mutex
	taken    messages.Zxid                              // the last transaction that Take has returned
	records  map[messages.Zxid][]byte                   // after taken
	previous map[messages.Zxid]map[string]messages.Zxid // for the first transaction of an epoch, its predecessor in each member's log
	complete map[[2]string]bool                         // the member and path of each file that has been read and no longer grows
	lastErr  error
}

// Read reads the log in a member's data directory. The member may be running. An error, such as that of a file that is being removed,
// matters only if a transaction is missing afterward, so Take reports it.
func (l *Logs) Read(member string, fsys disk.FS, dataDir string) { l.read(member, fsys, dataDir, true) }

// ReadFinished is like Read, but omits the newest file, which no purge removes. It is cheap enough to be called continually.
func (l *Logs) ReadFinished(member string, fsys disk.FS, dataDir string) {
	l.read(member, fsys, dataDir, false)
}

func (l *Logs) read(member string, fsys disk.FS, dataDir string, withNewest bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.records == nil {
		l.records, l.previous, l.complete = map[messages.Zxid][]byte{}, map[messages.Zxid]map[string]messages.Zxid{}, map[[2]string]bool{}
	}
	dir, readFile := path.Join(dataDir, "troupe", "log"), readSegment
	if l.ZooKeeper {
		dir, readFile = path.Join(dataDir, "version-2"), readZooKeeperLog
	}
	files, err := listLogs(fsys, dir)
	l.lastErr = cmp.Or(err, l.lastErr)
	var last messages.Zxid
	for i, file := range files {
		key, newest := [2]string{member, file}, i == len(files)-1
		if newest {
			delete(l.complete, key) // a truncation has removed the later files
		}
		// ZooKeeper's files do not name their predecessor, so they are read together. It purges nothing by default.
		if (l.complete[key] && !l.ZooKeeper) || (!withNewest && (newest || l.ZooKeeper)) {
			continue
		}
		err := readFile(fsys, file, &last, func(zxid messages.Zxid, record []byte) { l.add(member, last, zxid, record) })
		l.complete[key], l.lastErr = err == nil && !newest, cmp.Or(err, l.lastErr)
	}
}

func (l *Logs) add(member string, previous, zxid messages.Zxid, record []byte) {
	if zxid <= l.taken {
		return
	}
	l.records[zxid] = slices.Clone(record)
	if zxid.Counter() == 1 && previous.Counter() != 0 { // otherwise the log starts here, after a snapshot
		if l.previous[zxid] == nil {
			l.previous[zxid] = map[string]messages.Zxid{}
		}
		l.previous[zxid][member] = previous
	}
}

// Take returns the transactions after those that it has returned before, up to and including a committed one.
func (l *Logs) Take(committed messages.Zxid) (txns []Txn, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	zxid := committed
	for ; zxid > l.taken; zxid = l.predecessor(zxid) {
		record, ok := l.records[zxid]
		if !ok {
			return nil, errors.Join(fmt.Errorf("the history up to %v needs transaction %v, which no log contains", committed, zxid), l.lastErr)
		}
		t, err := l.decode(record)
		if err != nil {
			return nil, fmt.Errorf("decode transaction %v: %w", zxid, err)
		}
		if t.Body != nil {
			txns = append(txns, t)
		}
	}
	if zxid != l.taken {
		return nil, fmt.Errorf("the history up to %v does not contain transaction %v, which was committed", committed, l.taken)
	}
	l.taken = committed
	maps.DeleteFunc(l.records, func(zxid messages.Zxid, _ []byte) bool { return zxid <= committed })
	slices.Reverse(txns)
	return txns, nil
}

// predecessor returns 0 for the first transaction. ZooKeeper's log does not show where a member has received a snapshot, so at the start
// of an epoch the majority of the logs decides.
func (l *Logs) predecessor(zxid messages.Zxid) (best messages.Zxid) {
	if zxid.Counter() > 1 {
		return zxid - 1
	}
	votes := map[messages.Zxid]int{}
	for _, candidate := range slices.Sorted(maps.Values(l.previous[zxid])) {
		votes[candidate]++
		if votes[candidate] >= votes[best] {
			best = candidate
		}
	}
	return best
}

// decode returns no body for a rejected write, which ZooKeeper also logs.
func (l *Logs) decode(record []byte) (Txn, error) {
	if l.ZooKeeper {
		t, err := txn.Decode(record)
		if t.Err != messages.ErrOK {
			t.Body = nil
		}
		return Txn{t.Header, t.Body}, err
	}
	header, body, err := messages.DecodeTxn(record)
	return Txn{header, body}, err
}

// listLogs returns the paths of the log files in a directory, oldest first. In both formats, a name ends with a hexadecimal zxid.
func listLogs(fsys disk.FS, dir string) (files []string, err error) {
	names, err := fsys.ReadDir(dir)
	byZxid := map[uint64]string{}
	for _, name := range names {
		digits, isLog := strings.CutPrefix(name, "log.")
		if zxid, err := strconv.ParseUint(digits, 16, 64); isLog && err == nil {
			byZxid[zxid] = path.Join(dir, name)
		}
	}
	for _, zxid := range slices.Sorted(maps.Keys(byZxid)) {
		files = append(files, byZxid[zxid])
	}
	return files, err
}

// oneFile shows a directory with a single file, so that a reader does not depend on the other segments of a log.
type oneFile struct {
	disk.FS
	name string
}

func (f oneFile) ReadDir(string) ([]string, error) { return []string{f.name}, nil }

// readSegment calls add for each record of one of Troupe's files. During each call, *last is the zxid of the record's predecessor.
func readSegment(fsys disk.FS, file string, last *messages.Zxid, add func(messages.Zxid, []byte)) error {
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: oneFile{fsys, path.Base(file)}, Dir: path.Dir(file), AnyStart: true})
	if err != nil {
		return err
	}
	defer r.Close()
	for {
		*last = messages.Zxid(r.LastZxid())
		record, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		add(messages.Zxid(record.Zxid), record.Body)
	}
}

// readZooKeeperLog is like readSegment. The file ends at the first record that is not intact.
func readZooKeeperLog(fsys disk.FS, file string, last *messages.Zxid, add func(messages.Zxid, []byte)) error {
	const (
		fileHeader = 16
		maxRecord  = 16 << 20
		zxidOffset = 8 + 4 // in the record, after the session and the xid
	)
	f, err := fsys.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	_, err = in.Discard(fileHeader)
	for err == nil {
		var header struct {
			Checksum uint64
			Size     uint32
		}
		err = binary.Read(in, binary.BigEndian, &header)
		if err != nil || header.Size < zxidOffset+8 || header.Size > maxRecord {
			break
		}
		record := make([]byte, header.Size+1) // one byte marks the end
		_, err = io.ReadFull(in, record)
		record = record[:header.Size]
		if header.Checksum != uint64(adler32.Checksum(record)) {
			break
		}
		zxid := messages.Zxid(binary.BigEndian.Uint64(record[zxidOffset:]))
		add(zxid, record)
		*last = zxid
	}
	return err
}
