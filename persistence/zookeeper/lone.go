package zookeeper

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// LoneSnapshotRemedy explains how to import a snapshot that has another name or place, as the file from ZooKeeper's snapshot command does.
const LoneSnapshotRemedy = "copy it to DIR/version-2/snapshot.0 (followed by .gz or .snappy if it is compressed), and run " +
	"troupe import --allow-partial DIR"

// isLone reports whether the logs end before the snapshot, so that no older snapshot can lead to a later state.
func (p *replay) isLone() bool {
	return p.r.state.Snapshot != "" && p.replayed == 0 && (len(p.r.logs) == 0 || p.r.logsEndBeforeSnapshot())
}

// acceptLone makes a snapshot usable without the transactions that ran while it was written, and records what it may lack. ZooKeeper also
// starts on such a snapshot. The tree continues after the last transaction that has left a trace, so that no zxid is used twice.
func (p *replay) acceptLone() error {
	if end := max(p.exact, p.b.newest, p.b.ended); !reached(p.last, end) || p.b.newest > p.last {
		p.missing = append(p.missing, fmt.Sprintf("%s may have been written while clients were writing, and then has only some of the last "+
			"changes up to %v: a node may be missing or outdated although later changes are present, and a multi may be incomplete",
			p.r.state.Snapshot, end))
		p.last = end
	}
	for _, n := range p.b.withoutACL { // an open ACL would expose the node
		closed := &messages.SetACLTxn{Path: n.path, ACL: messages.WorldACL(0), Version: n.aversion}
		if err := p.b.loader.Apply(&messages.TxnHeader{Zxid: p.last}, closed); err != nil {
			return err
		}
	}
	if nodes := p.b.withoutACL; len(nodes) > 0 {
		p.missing = append(p.missing, fmt.Sprintf("the snapshot lacks the ACL of %s, starting with %s: only a super user has access until it "+
			"sets another ACL", text.Plural(len(nodes), "node"), nodes[0].path))
	}
	return nil
}
