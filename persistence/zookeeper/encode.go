package zookeeper

import (
	"hash"
	"hash/adler32"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// nodeRecord is a node as it is stored in a ZooKeeper snapshot.
type nodeRecord struct {
	data                []byte // nil is not the same as empty
	acl                 int64  // key in the ACL table, or openACL
	czxid, mzxid, pzxid messages.Zxid
	ctime, mtime        int64 // milliseconds since 1970
	version, aversion   int32
	creates             int32 // children ever created; not the cversion that clients see
	owner               messages.Owner
}

// sealedWriter encodes values and maintains a checksum of all bytes. After an error it stops writing, and flush returns the error.
type sealedWriter struct {
	w   io.Writer
	sum hash.Hash32
	buf []byte
	err error
}

// writeSize is the approximate number of bytes per write.
const writeSize = 256 << 10

func newSealedWriter(w io.Writer) *sealedWriter {
	return &sealedWriter{w: w, sum: adler32.New(), buf: make([]byte, 0, writeSize)}
}

func (s *sealedWriter) int(v int32) { s.buf = jute.AppendInt(s.buf, v) }

func (s *sealedWriter) long(v int64) { s.buf = jute.AppendLong(s.buf, v) }

func (s *sealedWriter) string(v string) { s.buf = jute.AppendString(s.buf, v) }

func (s *sealedWriter) acl(list []messages.ACL) { s.buf = jute.AppendACL(s.buf, list) }

func (s *sealedWriter) node(path []byte, r *nodeRecord) {
	s.int(int32(len(path)))
	s.buf = jute.AppendBuffer(append(s.buf, path...), r.data)
	s.long(r.acl)
	for _, v := range [...]int64{int64(r.czxid), int64(r.mzxid), r.ctime, r.mtime} {
		s.long(v)
	}
	s.int(r.version)
	s.int(r.creates)
	s.int(r.aversion)
	s.long(int64(r.owner))
	s.long(int64(r.pzxid))
	if len(s.buf) >= writeSize {
		_ = s.flush()
	}
}

// seal writes the checksum of all preceding bytes.
func (s *sealedWriter) seal() {
	if s.flush() == nil {
		s.long(int64(s.sum.Sum32()))
		s.string(messages.RootPath)
	}
}

// flush writes the buffered bytes.
func (s *sealedWriter) flush() error {
	if s.err == nil {
		_, _ = s.sum.Write(s.buf) // never fails
		_, s.err = s.w.Write(s.buf)
	}
	s.buf = s.buf[:0]
	return s.err
}
