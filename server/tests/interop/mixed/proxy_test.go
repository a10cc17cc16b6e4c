package mixed

import (
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A proxy forwards the connections of one participant, and records the watches that the server has confirmed. The four-letter words
// cannot replace it, because ZooKeeper does not list watches on children.
type proxy struct {
	address string
	watched sync.Map // the keys are paths
}

func startProxy(t *testing.T, server string) *proxy {
	p := &proxy{}
	p.address = servertest.NewFrameProxy(t, server, p.intercept).Address()
	return p
}

func (p *proxy) intercept(*servertest.ProxyConn) servertest.Hooks {
	var requested sync.Map // from xid to path
	return servertest.Hooks{
		Request: func(f servertest.Frame) []byte {
			d := jute.NewDecoder(f.Body)
			if h := jute.DecodeRequestHeader(&d); !f.Handshake {
				if path := watchedPath(h.Op, &d); path != "" {
					requested.Store(h.Xid, path)
				}
			}
			return f.Body
		},
		Reply: func(f servertest.Frame) []byte {
			if r, err := jutetest.DecodeReply(f.Body); err == nil && !f.Handshake {
				if path, ok := requested.LoadAndDelete(r.Xid); ok {
					p.watched.Store(path, true)
				}
			}
			return f.Body
		},
	}
}

// watchedPath returns the path on which a request sets a watch, or "".
func watchedPath(op messages.OpCode, record *jute.Decoder) string {
	switch op {
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren, messages.OpGetChildren2, messages.OpAddWatch:
		if path := record.String(); op == messages.OpAddWatch || record.Bool() {
			return path
		}
	}
	return ""
}
