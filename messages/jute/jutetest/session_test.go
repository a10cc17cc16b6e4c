package jutetest

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestSessionChecksTheOrderOfReplies(t *testing.T) {
	reply := func(xid int32, zxid messages.Zxid) []byte {
		return Frame(jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: xid, Zxid: zxid}))
	}
	granted := Frame((&jute.ConnectResponse{Timeout: 1000, Session: 7}).Append(nil))
	for name, c := range map[string]struct {
		stream            []byte
		allowOlder, valid bool
	}{
		"in order":           {stream: slices.Concat(reply(1, 5), reply(messages.XidPing, 0), reply(2, 5)), valid: true},
		"overtaken":          {stream: slices.Concat(reply(2, 5), reply(1, 5))},
		"not requested":      {stream: slices.Concat(reply(1, 5), reply(2, 5), reply(3, 5))},
		"truncated":          {stream: Frame([]byte{0, 0, 0, 1})},
		"older zxid":         {stream: slices.Concat(reply(1, 5), reply(2, 4))},
		"allowed older zxid": {stream: slices.Concat(reply(1, 5), reply(2, 4)), allowOlder: true, valid: true},
	} {
		s := Session{AllowOlderZxid: c.allowOlder}
		s.Request(messages.OpSync, nil)
		s.Request(messages.OpExists, nil)
		replies, err := s.Feed(slices.Concat(granted, c.stream))
		if (err == nil) != c.valid {
			t.Errorf("%s: got the error %v", name, err)
		} else if c.valid && (s.ID != 7 || s.Zxid != 5 || len(s.Waiting) > 0 || replies[len(replies)-1].Op != messages.OpExists) {
			t.Errorf("%s: got %+v and the replies %+v", name, s, replies)
		}
	}
}
