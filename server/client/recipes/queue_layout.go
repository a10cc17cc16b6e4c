package recipes

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
)

// WithLockPath sets the node under which the consumers of a Queue mark the items that they are processing. It must equal the lockPath of
// Curator's QueueBuilder. The default is the queue's path followed by "-locks", or by "/taken" for Kazoo's LockingQueue.
func WithLockPath(path string) Option {
	return newOption(optLockPath, func(s *settings) { s.lockPath = path })
}

// WithSimpleQueue makes a Queue use the layout of Curator's SimpleDistributedQueue or, with WithKazooLayout, of Kazoo's Queue. The
// consumers of those classes ignore locks, so they can receive an item that a Go consumer is processing.
func WithSimpleQueue() Option {
	return newOption(optSimpleQueue, func(s *settings) { s.simpleQueue = true })
}

// queueLayout describes the nodes of a queue.
type queueLayout struct {
	items   string // parent of the items
	locks   string // parent of the ephemeral nodes that mark items as taken; a lock has the name of its item
	family  string // prefix of all item names
	prefix  string // prefix of the items with the default priority; the sequence number follows it
	waiters string // prefix of the names of idle consumers; it depends on the queue, because queues can share a lock path
	framed  bool   // the data has Curator's framing
}

func newQueueLayout(path string, s settings) queueLayout {
	l := queueLayout{items: path, locks: path + "-locks"}
	switch {
	case s.kazoo:
		if l.family, l.prefix = "entry-", "entry-100-"; !s.simpleQueue {
			l.items, l.locks = path+"/entries", path+"/taken"
		}
	case s.simpleQueue:
		l.family, l.prefix = "qn-", "qn-"
	default:
		l.family, l.prefix, l.framed = "queue-", "queue-", true
	}
	if s.lockPath != "" {
		l.locks = s.lockPath
	}
	l.waiters = fmt.Sprintf("idle-%08x-", crc32.ChecksumIEEE([]byte(l.item(l.family))))
	return l
}

func (l queueLayout) item(name string) string { return l.items + "/" + name }
func (l queueLayout) lock(name string) string { return l.locks + "/" + name }

// compareItems orders item names by priority and sequence number. The id in the names of Curator's DistributedIdQueue is ignored.
func compareItems(a, b string) int {
	key := func(name string) string {
		return name[max(strings.IndexByte(name, '-'), strings.LastIndexByte(name, '|'))+1:]
	}
	a, b = key(a), key(b)
	stemA, stemB := strings.TrimRight(a, "0123456789"), strings.TrimRight(b, "0123456789")
	if stemA == stemB && len(a) != len(b) { // a 64-bit counter has gained a digit
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}

// Curator's framing is a version, then a marker, a length and the bytes for each message, and then an end marker.
const (
	frameVersion = 0x00010001
	frameMessage = 1
	frameEnd     = 2
)

// encode returns the data of a node. Without framing, there must be exactly one message.
func (l queueLayout) encode(bodies ...[]byte) []byte {
	if !l.framed {
		return append([]byte{}, bodies[0]...) // Kazoo cannot distinguish null data from an empty queue
	}
	data := binary.BigEndian.AppendUint32(nil, frameVersion)
	for _, body := range bodies {
		data = binary.BigEndian.AppendUint32(append(data, frameMessage), uint32(len(body)))
		data = append(data, body...)
	}
	return append(data, frameEnd)
}

// decode returns the messages of a node. Curator's putMulti stores any number of them in one node.
func (l queueLayout) decode(data []byte) ([][]byte, error) {
	if !l.framed {
		return [][]byte{data}, nil
	}
	if len(data) < 4 || binary.BigEndian.Uint32(data) != frameVersion {
		return nil, errors.New("the data does not start with the header of Curator's queue format")
	}
	var bodies [][]byte
	rest := data[4:]
	for len(rest) >= 5 && rest[0] == frameMessage {
		size := binary.BigEndian.Uint32(rest[1:])
		if uint64(size) > uint64(len(rest)-5) {
			break
		}
		bodies, rest = append(bodies, rest[5:5+size:5+size]), rest[5+size:]
	}
	if len(rest) == 0 || rest[0] != frameEnd {
		return nil, fmt.Errorf("the data is truncated or corrupt at byte %d", len(data)-len(rest))
	}
	return bodies, nil
}
