package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// shareAfter is the amount of contiguous output, in bytes, above which a connection references shared event frames instead of copying
// them. With less output, the saved copying is not worth an extra system call.
const shareAfter = 8 << 10

// eventIfAllowed queues a watch event if the client may read the node, and reports whether it did. acl is the ACL of the node at path.
// Every event for a client must pass through this method.
func (enc *encoder) eventIfAllowed(c *connState, zxid int64, e messages.EventType, path string, acl []messages.ACL) bool {
	allowed := enc.auth.Allowed(acl, messages.PermRead, c.identities) ||
		(e == messages.EventNodeDataChanged && enc.hasPublicStat(path)) ||
		enc.allowedAsOwner(path, acl, messages.PermRead, c.identities)
	if allowed {
		enc.event(c, zxid, e, path)
	}
	return allowed
}

// `event` queues a watch event without a check.
func (enc *encoder) event(c *connState, zxid int64, e messages.EventType, path string) {
	enc.touch(c)
	enc.metrics.WatchBytes.Add(int64(len(path)))
	if observe := enc.metrics.PathObserver.Load(); observe != nil {
		(*observe)(engine.PathTraffic{Path: path, Out: eventSize + len(path)})
	}
	o := &c.pending
	if enc.share(o, zxid, e, path) {
		enc.cost += len(enc.events.last()) / lentShare
		return
	}
	if o.Frames == nil {
		o.Frames = engine.TakeBuffer()
	}
	before := len(o.Frames)
	o.Frames = appendEvent(o.Frames, zxid, e, path)
	enc.cost += len(o.Frames) - before
}

// share makes o reference a shared copy of the event if the event is part of a burst, and reports whether it did.
func (enc *encoder) share(o *messages.Output, zxid int64, e messages.EventType, path string) bool {
	together, inPiece := len(o.Frames), false
	if n := len(o.Pieces); n > 0 {
		last := &o.Pieces[n-1]
		together += len(last.Data) - last.At
		inPiece = last.At == len(o.Frames)
	}
	if !inPiece && together < shareAfter {
		return false
	}
	enc.events.add(zxid, e, path)
	if inPiece && enc.events.extend(&o.Pieces[len(o.Pieces)-1]) {
		return true
	}
	if together >= shareAfter {
		o.Pieces = append(o.Pieces, messages.Piece{At: len(o.Frames), Data: enc.events.last(), Own: true})
	}
	return together >= shareAfter
}

func appendEvent(dst []byte, zxid int64, e messages.EventType, path string) []byte {
	dst, start := jute.BeginFrame(dst)
	dst = jute.AppendReplyHeader(dst, jute.ReplyHeader{Xid: messages.XidWatchEvent, Zxid: messages.Zxid(zxid)})
	w := jute.WatcherEvent{Type: e, State: messages.StateSyncConnected, Path: path}
	return jute.EndFrame(w.Append(dst), start)
}

// eventBufferSize is the size of a buffer of shared event frames. The whole buffer stays alive until every connection has written its
// frames from it.
const eventBufferSize = 16 << 10

// events holds the frames of the latest events in a burst. Connections that watch the same changes reference these frames.
type events struct {
	frames []byte // never grows beyond its capacity, so referenced bytes never move
	start  int    // offset of the last frame

	zxid int64
	kind messages.EventType
}

// add appends an event, unless it equals the last one.
func (s *events) add(zxid int64, e messages.EventType, path string) {
	size := eventSize + len(path)
	if last := s.last(); s.zxid == zxid && s.kind == e && len(last) == size && string(last[eventSize:]) == path {
		return
	}
	s.zxid, s.kind = zxid, e
	if cap(s.frames)-len(s.frames) < size {
		s.frames = make([]byte, 0, max(size, eventBufferSize))
	}
	s.start = len(s.frames)
	s.frames = appendEvent(s.frames, zxid, e, path)
}

// eventSize is the size of an event frame without its path.
const eventSize = 4 + 16 + 4 + 4 + 4

// last returns the frame of the last event.
func (s *events) last() []byte { return s.frames[s.start:] }

// extend grows the piece p to include the last event, provided that p ends exactly where that event starts. It reports whether p was
// extended.
func (s *events) extend(p *messages.Piece) bool {
	first := cap(s.frames) - cap(p.Data) // offset of the piece, if it points into s.frames
	if first < 0 || first+len(p.Data) != s.start || &p.Data[0] != &s.frames[first] {
		return false
	}
	p.Data = s.frames[first:]
	return true
}
