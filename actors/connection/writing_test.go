package connection

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// narrowTransport accepts two bytes without blocking.
type narrowTransport struct {
	engine.Transport
	written []byte
}

func (n *narrowTransport) TryWrite(b []byte) (int, error) {
	b = b[:min(len(b), 2)]
	n.written = append(n.written, b...)
	return len(b), nil
}

func (n *narrowTransport) WriteRest(b []byte, _ func(error)) { n.written = append(n.written, b...) }

func TestPartialWriteNeitherLosesNorReordersReplies(t *testing.T) {
	c, transport := serving(t), &narrowTransport{}
	s := &socket{transport: transport}
	write := func(want string, wantFlushed bool, replies ...string) {
		t.Helper()
		for _, reply := range replies {
			c.Output(&messages.Output{Frames: []byte(reply)})
		}
		if c.out.isEmpty() {
			t.Fatal("the replies are not queued")
		}
		flushed, err := s.write(func(u *Unwritten) { *u = c.TakeOutput() })
		if string(transport.written) != want || flushed != wantFlushed || s.stuck() == flushed || err != nil {
			t.Fatalf("wrote %q, want %q; flushed %v, stuck %v, error %v", transport.written, want, flushed, s.stuck(), err)
		}
	}
	write("abcd", false, "abc", "d")
	write("abcd", false, "e")
	s.restWritten()
	write("abcdef", true, "f")
	if !c.out.isEmpty() {
		t.Error("written replies are still queued")
	}
}
