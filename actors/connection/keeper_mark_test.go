package connection

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestConnRecognizesClientsOfKeeper(t *testing.T) {
	read := func(op messages.OpCode, path string) []byte {
		return requestFrame(2, op, (&jute.PathWatch{Path: []byte(path)}).Append(nil)...)
	}
	multi := func(op, part messages.OpCode, record any) []byte {
		return requestFrame(2, op, jute.AppendMulti(nil, []jute.MultiOp{{Op: part, Record: record}})...)
	}
	flags, version := read(messages.OpGetData, messages.KeeperFlagsPath), read(messages.OpGetData, messages.KeeperAPIVersionPath)
	list := jute.ListRequest{Path: []byte("/")}
	for _, c := range []struct {
		name                         string
		request                      []byte
		off, readOnly, reasons, want bool
	}{
		{name: "flags", request: flags, want: true},
		{name: "flags without the setting", request: flags, off: true},
		{name: "flags by Troupe's client", request: flags, reasons: true},
		{name: "existence of the flags", request: read(messages.OpExists, messages.KeeperFlagsPath), readOnly: true},
		{name: "API version by a probe", request: version},
		{name: "API version by ClickHouse", request: version, readOnly: true, want: true},
		{name: "listing", request: requestFrame(2, messages.OpFilteredList, list.Append(nil, messages.OpFilteredList)...), want: true},
		{name: "listing in a multiRead", request: multi(messages.OpMultiRead, messages.OpListRecursive, list), want: true},
		{name: "exists in a multiRead", request: multi(messages.OpMultiRead, messages.OpExists, jute.PathWatch{Path: list.Path})},
		{name: "write in a multi", request: multi(messages.OpMulti, messages.OpTryRemove, jute.PathVersion{Path: "/a"}), want: true},
	} {
		conn := serving(t)
		conn.opts.Keeper, conn.allowsReadOnly, conn.reasons = stage.NewKeeper(!c.off), c.readOnly, c.reasons
		for _, request := range [][]byte{requestFrame(1, messages.OpWhoAmI), c.request, requestFrame(3, messages.OpWhoAmI)} {
			conn.Bytes(request, 3000)
		}
		if items := conn.TakeRequests().Items; len(items) != 3 || items[0].Keeper || items[1].Keeper != c.want || items[2].Keeper != c.want {
			t.Errorf("%s: got %+v, want the mark %v from the second request on", c.name, items, c.want)
		}
	}
}

func TestClickHouseWithoutALoginGetsACodeThatItKnows(t *testing.T) {
	for path, want := range map[string]messages.ErrCode{
		messages.KeeperFlagsPath: messages.ErrAuthFailed, "/other": messages.ErrSessionClosedNeedsAuth,
	} {
		conn := serving(t)
		conn.opts.RequireScheme = []string{"digest"}
		conn.out = outputQueue{}
		conn.Bytes(requestFrame(1, messages.OpGetData, (&jute.PathWatch{Path: []byte(path)}).Append(nil)...), 3000)
		if d := jute.NewDecoder(conn.out.frames[4:]); jute.DecodeReplyHeader(&d).Err != want {
			t.Errorf("%s: got the reply %x, want the code %d", path, conn.out.frames, want)
		}
	}
}
