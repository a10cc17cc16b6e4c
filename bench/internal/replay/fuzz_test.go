//go:build full

package replay_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/replay"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// FuzzRecording checks that any request and reply become an entry that Read accepts, so that no client can make a recording unreadable.
func FuzzRecording(f *testing.F) {
	path, stat := jute.AppendString(nil, "/a"), make([]byte, jute.StatSize)
	f.Add(int16(messages.OpGetData), append(path, 1), append(jute.AppendString(nil, "value"), stat...))
	f.Add(int16(messages.OpExists), append(path, 0), stat)
	f.Add(int16(messages.OpExists), append(path, 0), bytes.Repeat([]byte{0xff}, jute.StatSize))
	f.Add(int16(messages.OpMulti), jute.AppendMulti(nil, []jute.MultiOp{{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/a"}}}),
		jute.AppendMultiEnd((&jute.MultiResult{Op: messages.OpDelete}).Append(nil)))
	f.Fuzz(func(t *testing.T, code int16, request, reply []byte) {
		e := replay.Entry{Type: replay.Request, Op: replay.DecodeRequest(messages.OpCode(code), request)}
		_ = e.DecodeReply(messages.ErrOK, reply) // the request is recorded even if the reply is malformed
		var file bytes.Buffer
		entries := 0
		err := errors.Join(replay.WriteHeader(&file, time.Time{}), json.NewEncoder(&file).Encode(e),
			replay.Read(&file, func(*replay.Entry) error { entries++; return nil }))
		if err != nil || entries != 1 {
			t.Fatalf("%+v is read back as %d entries, %v", e, entries, err)
		}
	})
}
