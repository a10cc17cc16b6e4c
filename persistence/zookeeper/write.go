package zookeeper

import (
	"bytes"
	"fmt"
	"io"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// WriteOptions specifies the ZooKeeper release for which a snapshot is written.
type WriteOptions struct {
	// Release is the release that will load the snapshot. 0 means any release from 3.5 on.
	Release Release
	// Report, if not nil, receives a summary of the snapshot, including how node types that the release does not support were handled.
	Report *Report
	// Progress, if not nil, is called periodically with the number of nodes written.
	Progress func(nodes int)
}

// progressEvery is the number of nodes between progress reports.
const progressEvery = 16384

// WriteSnapshot writes a tree as a snapshot that ZooKeeper can start from. The tree must not change during the call. The file must have
// the name that SnapshotName returns for the tree's last zxid, because the contents do not include the zxid.
//
// /zookeeper/config lists the members of Troupe's ensemble, which would misdirect clients. That node is therefore written as it is in a
// new ZooKeeper installation, and ZooKeeper then fills in its own members. Ephemeral nodes without a session are omitted, since
// ZooKeeper would delete them.
func WriteSnapshot(w io.Writer, t *tree.Tree, o WriteOptions) error {
	return writeSnapshot(w, t, o, zookeeperDatabase)
}

// The database ids in a snapshot's header. ZooKeeper always writes the first one, and ignores the field when it reads a snapshot. The
// second one marks the snapshot of a complete export, wherever it is copied, until ZooKeeper starts on it and rewrites it.
const (
	zookeeperDatabase = -1
	exportDatabase    = 0x5452504545585054 // TRPEEXPT
)

func writeSnapshot(w io.Writer, t *tree.Tree, o WriteOptions, database int64) error {
	if o.Report == nil {
		o.Report = &Report{}
	}
	*o.Report = Report{Zxid: t.LastZxid()}
	if high := t.HighCounts(); len(high) > 0 && high[0].Size > math.MaxInt32 {
		return fmt.Errorf("cannot write ZooKeeper's format: the next sequence number of %s is %d, but ZooKeeper stores at most %d: "+
			"delete and recreate that node, which restarts its numbers at 0", high[0].Node.Path(), high[0].Size, math.MaxInt32)
	}
	s := snapshotWriter{t: t, o: o, out: newSealedWriter(w), limit: o.Release.bufferLimit()}
	s.header(database)
	s.sessions()
	s.acls()
	for path, n := range t.Walk {
		if s.node(path, n); s.out.err != nil {
			break
		}
		if o.Report.Nodes%progressEvery == 0 && o.Progress != nil {
			o.Progress(o.Report.Nodes)
		}
	}
	s.out.string(messages.RootPath) // terminates the list of nodes
	s.out.seal()
	return s.out.flush()
}

// SnapshotName returns the snapshot file name for a tree with the given last zxid.
func SnapshotName(last messages.Zxid) string { return fmt.Sprintf("snapshot.%x", uint64(last)) }

type snapshotWriter struct {
	t     *tree.Tree
	o     WriteOptions
	out   *sealedWriter
	limit int // largest buffer in bytes that the release reads with its default settings
}

func (s *snapshotWriter) header(database int64) {
	const magic, version = 0x5a4b534e, 2
	s.out.int(magic)
	s.out.int(version)
	s.out.long(database)
}

func (s *snapshotWriter) sessions() {
	sessions := s.t.Sessions()
	s.out.int(int32(len(sessions)))
	for _, info := range sessions {
		s.out.long(int64(info.Session))
		s.out.int(info.Timeout)
		s.o.Report.addSession(s.t, info.Session)
	}
}

// openACL is the key of the ACL that grants all permissions to everyone. Snapshots never store this ACL.
const openACL = -1

// aclKey returns the key of an ACL in the snapshot's table. Keys start at 1.
func aclKey(id uint32, list []messages.ACL) int64 {
	if len(list) == 1 && list[0] == messages.WorldACL(messages.PermAll)[0] {
		return openACL
	}
	return int64(id) + 1
}

func (s *snapshotWriter) acls() {
	count := int32(0)
	for id, list := range s.t.ACLs {
		if aclKey(id, list) != openACL {
			count++
		}
	}
	s.out.int(count)
	for id, list := range s.t.ACLs {
		if key := aclKey(id, list); key != openACL {
			s.out.long(key)
			s.out.acl(list)
		}
	}
}

// node writes a node, unless ZooKeeper would delete it or does not need it.
func (s *snapshotWriter) node(path []byte, n tree.Node) {
	record := recordOf(n)
	if messages.IsUserStoreACL(n.ACL()) {
		if messages.HasPathPrefix(string(path), messages.CodecsPath) {
			for root := range bytes.Lines(n.Data()) {
				s.o.Report.Encoded.add(bytes.TrimSuffix(root, []byte("\n")))
			}
		}
		return // ZooKeeper cannot use stored users, and would show their secrets to its superuser
	}
	switch string(path) {
	case messages.RecoveryPath:
		return // only Troupe uses it, to record lost members
	case messages.ConfigPath:
		if s.o.Release == Release34 {
			return
		}
		record = nodeRecord{data: []byte{}, acl: record.acl, aversion: record.aversion}
	}
	if record.owner.IsEphemeral() {
		if _, ok := s.t.Session(record.owner.Session()); !ok {
			s.o.Report.Orphans.add(path)
			return
		}
	}
	s.o.Report.addNode(path, &record, s.limit)
	if s.o.Release == Release34 && !record.owner.IsEphemeral() {
		record.owner = 0 // 3.4 treats any nonzero owner as a session, and would delete the node
	}
	s.out.node(path, &record)
}

// recordOf returns the snapshot record of a node. The data aliases the tree's memory.
func recordOf(n tree.Node) nodeRecord {
	st := n.Stat()
	return nodeRecord{
		data: n.Data(), acl: aclKey(n.ACLID(), n.ACL()), czxid: st.Czxid, mzxid: st.Mzxid, pzxid: st.Pzxid, ctime: st.Ctime, mtime: st.Mtime,
		version: st.Version, creates: storedCreates(n.Creates()), aversion: st.Aversion, owner: n.Owner(),
	}
}

// storedCreates returns a count of creates as ZooKeeper stores it, which stops at 2³¹-1.
func storedCreates(count int64) int32 { return int32(min(count, math.MaxInt32)) }
