package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/server/client"
)

// sessionTimeout is long enough for a session to survive a leader change.
const sessionTimeout = 30 * time.Second

// maxReplyBytes is the largest reply accepted. It holds the names of about ten million children.
const maxReplyBytes = 1 << 30

// syncInterval is the minimum time between syncs on one side. Nodes tend to be re-read in groups, and each group can share one sync.
const syncInterval = defaultRecheckDelay / 4

// nodeCountTimeout is how long a server may take to report its node count. Without the count, progress is estimated from the nodes seen
// so far.
const nodeCountTimeout = 2 * time.Second

// side is one of the two services, accessed over a single connection.
type side struct {
	name   string // A or B
	o      client.Options
	chroot string
	c      *client.Client
	synced time.Time
}

func newSide(name string, o client.Options) *side {
	s := &side{name: name, chroot: o.Chroot, o: o}
	if s.chroot == messages.RootPath {
		s.chroot = ""
	}
	s.o.Chroot, s.o.Timeout, s.o.MaxReply = "", sessionTimeout, maxReplyBytes
	s.o.KeepSession = true // the session owns nothing, and a long comparison should survive an outage
	return s
}

func (s *side) connect(ctx context.Context) (err error) {
	if s.c, err = client.Connect(ctx, s.o); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return nil
}

func (s *side) close() {
	if s.c != nil {
		_ = s.c.Close() // the session has no nodes or watches, so it may simply expire
	}
}

func (s *side) path(path string) string {
	if s.chroot == "" {
		return path
	}
	if path == messages.RootPath {
		return s.chroot
	}
	return s.chroot + path
}

// total returns the service's node count, or 0 if it is unavailable or a chroot hides some nodes.
func (s *side) total(ctx context.Context) int64 {
	if s.chroot != "" || s.o.TLS != nil {
		return 0
	}
	ctx, stop := context.WithTimeout(ctx, nodeCountTimeout)
	defer stop()
	text, err := client.FourLetterWord(ctx, s.c.Server(), "srvr")
	if err != nil {
		return 0
	}
	return srvr.Parse(text).Nodes
}

// send sends the requests for a task. It uses only operations that every ZooKeeper release supports.
func (s *side) send(t *Task, what What) []*client.Call {
	path := s.path(t.Path)
	read := &jute.PathWatch{Path: []byte(path)}
	if t.List {
		return []*client.Call{s.c.Send(messages.OpGetChildren, read)}
	}
	if t.Fresh && time.Since(s.synced) > syncInterval {
		s.synced = time.Now()
		s.c.Send(messages.OpSync, jute.Path(path)) // later requests wait for the sync; if it fails, the reads report why
	}
	op := messages.OpGetData
	if t.denied() || what&Data == 0 {
		op = messages.OpExists
	}
	calls := []*client.Call{s.c.Send(op, read)}
	if what&ACL != 0 {
		calls = append(calls, s.c.Send(messages.OpGetACL, jute.Path(path)))
	}
	return calls
}

// failure classifies the error of a call. nodeErr is a server's error for this node. retryErr is an error that warrants a retry, such
// as a lost connection.
func (s *side) failure(c *client.Call) (nodeErr, retryErr error) {
	var code messages.ErrCode
	switch {
	case c.Err == nil:
		return nil, nil
	case errors.Is(c.Err, client.ErrConnectionLoss):
	case errors.As(c.Err, &code) && code != messages.ErrThrottledOp && code != messages.ErrSessionMoved &&
		code != messages.ErrSessionExpired && code != messages.ErrSessionClosedNeedsAuth && code != messages.ErrAuthFailed:
		return code, nil
	}
	return nil, c.Err
}

// names decodes the reply to a getChildren request.
func (s *side) names(calls []*client.Call) (n Names, retryErr error) {
	n.Err, retryErr = s.failure(calls[0])
	switch {
	case retryErr != nil:
	case n.Err == messages.ErrNoNode:
		return Names{Missing: true}, nil
	case n.Err == nil:
		d := calls[0].Decoder()
		n.Names = jute.DecodeChildrenReply(&d, messages.OpGetChildren).Children
		n.Err = d.Err()
	}
	return n, retryErr
}

// node decodes the replies for a node.
func (s *side) node(calls []*client.Call, denied error) (*Node, error) {
	n := &Node{NoData: denied}
	for _, c := range calls {
		nodeErr, retryErr := s.failure(c)
		if retryErr != nil {
			return nil, retryErr
		}
		if nodeErr == messages.ErrNoNode {
			return &Node{Missing: true}, nil
		}
		d := c.Decoder()
		var stat messages.Stat
		switch {
		case c.Op == messages.OpGetACL && nodeErr != nil:
			n.NoACL = nodeErr
			continue
		case nodeErr != nil:
			n.NoData = nodeErr
			continue
		case c.Op == messages.OpGetACL:
			r := jute.DecodeACLReply(&d)
			n.ACL, stat = r.ACL, r.Stat
		case c.Op == messages.OpGetData:
			r := jute.DecodeDataReply(&d)
			n.Data, stat = NewValue(r.Data), r.Stat
		default:
			stat = jute.DecodeStat(&d)
		}
		if d.Err() != nil {
			return nil, fmt.Errorf("%w: %w", client.ErrProtocol, d.Err())
		}
		if n.Stat == nil {
			n.Stat = &stat
		}
	}
	return n, nil
}
