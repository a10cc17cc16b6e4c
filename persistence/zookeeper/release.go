package zookeeper

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// releaseHints holds the evidence of which release wrote the files. ZooKeeper settings can disable all of these features except the
// first.
type releaseHints struct {
	config  bool // /zookeeper/config, since 3.5
	digests bool // since 3.6
	ended   bool // snapshots end with their last zxid, since 3.9
}

func (s *releaseHints) txn(t *txn.Txn) {
	s.digests = s.digests || t.Checked
	switch t.Header.Op {
	case messages.OpCreate2, messages.OpCreateContainer, messages.OpCreateTTL, messages.OpDeleteContainer, messages.OpReconfig:
		s.config = true
	}
}

func (s *releaseHints) String() string {
	switch {
	case s.ended:
		return "3.9"
	case s.digests:
		return "3.6 to 3.8"
	case s.config:
		return "3.5"
	}
	return "3.4"
}
