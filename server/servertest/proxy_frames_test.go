//go:build full

package servertest_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestFrameProxy(t *testing.T) {
	t.Parallel()
	ended := make(chan struct{})
	p := servertest.NewFrameProxy(t, servertest.Standalone(t).Address(), func(c *servertest.ProxyConn) servertest.Hooks {
		return servertest.Hooks{
			Request: func(f servertest.Frame) []byte {
				if bytes.Contains(f.Body, []byte("/drop")) {
					return nil
				}
				return bytes.Replace(f.Body, []byte("/old"), []byte("/new"), 1)
			},
			Reply: func(f servertest.Frame) []byte {
				if bytes.Contains(f.Body, []byte("/end")) {
					c.EndReplies()
				}
				return f.Body
			},
			End: func() { close(ended) },
		}
	})
	word := servertest.DialWire(t, p.Address())
	word.Send([]byte("srvr"))
	if text, err := io.ReadAll(word); err != nil || !bytes.Contains(text, []byte("standalone")) {
		t.Errorf("srvr returned %q, %v", text, err)
	}

	w := servertest.SessionWire(t, p.Address(), servertest.Timeout)
	w.Send(jutetest.Request(1, messages.OpSync, jute.AppendString(nil, "/drop")))
	w.Send(jutetest.Request(2, messages.OpSync, jute.AppendString(nil, "/old")))
	if r, err := w.Next(); err != nil || r.Xid != 2 || r.Decoder().String() != "/new" {
		t.Errorf("got %+v, %v; want the reply to the changed request", r, err)
	}
	w.Send(jutetest.Request(3, messages.OpSync, jute.AppendString(nil, "/end")))
	if r, err := w.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("got %+v, %v; want the end of the stream", r, err)
	}
	_ = w.Close()
	servertest.Receive(t, "the hook End is called", ended)
}
