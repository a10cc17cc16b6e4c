package final

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
)

// readsKit is a processor with keeper.compatible and one client.
type readsKit struct {
	*kit
	keeper bool     // the client is one of Keeper's
	logged []string // reasons of refusals
}

func newReadsKit(t *testing.T) *readsKit {
	t.Helper()
	k, options := &readsKit{kit: newKit(t), keeper: true}, stage.DefaultOptions()
	options.SetKeeper(stage.NewKeeper(true))
	k.f.keeper, k.f.options = options.Keeper, &options
	k.f.overLimit = func(_ *messages.Request, err error) { k.logged = append(k.logged, err.Error()) }
	return k
}

func (k *readsKit) deliver(d messages.Delivery) {
	k.Helper()
	if _, err := k.f.Deliver([]messages.Delivery{d}, 0); err != nil {
		k.Fatal(err)
	}
}

func (k *readsKit) send(op messages.OpCode, body []byte) {
	k.Helper()
	k.deliver(messages.Delivery{Request: messages.Request{Conn: 1, Op: op, Body: body, Keeper: k.keeper}})
}

type readReply struct {
	jute.ReplyHeader
	jute.Decoder
}

// replies returns the frames that the client has received since the last call.
func (k *readsKit) replies() (list []readReply) {
	for _, m := range k.f.Flush() {
		if o, ok := m.Msg.(*messages.Output); ok {
			for all := jute.NewDecoder(o.Join()); len(all.Rest()) > 0 && all.Err() == nil; {
				d := jute.NewDecoder(all.Buffer())
				h := jute.DecodeReplyHeader(&d)
				list = append(list, readReply{h, d})
			}
			k.f.Written(&messages.OutputWritten{Conn: 1}, 0)
		}
	}
	return list
}

func (k *readsKit) call(op messages.OpCode, body []byte) (messages.ErrCode, *jute.Decoder) {
	k.Helper()
	k.send(op, body)
	got := k.replies()
	if len(got) != 1 || got[0].ReplyHeader.Err != messages.ErrOK && len(got[0].Rest()) > 0 {
		k.Fatalf("%v: got %+v, want one reply, without a body if it failed", op, got)
	}
	return got[0].ReplyHeader.Err, &got[0].Decoder
}

func (k *readsKit) wantConsumed(d *jute.Decoder) {
	k.Helper()
	if d.Err() != nil || len(d.Rest()) > 0 {
		k.Fatalf("malformed reply: %v, %d bytes left", d.Err(), len(d.Rest()))
	}
}

func (k *readsKit) list(op messages.OpCode, q jute.ListRequest) (reply jute.ListReply, code messages.ErrCode) {
	k.Helper()
	code, d := k.call(op, q.Append(nil, op))
	if code == messages.ErrOK {
		reply = jute.DecodeListReply(d, op)
		k.wantConsumed(d)
	}
	return reply, code
}

func (k *readsKit) multi(ops ...jute.MultiOp) []jute.KeeperReadResult {
	k.Helper()
	_, d := k.call(messages.OpMultiRead, jute.AppendMulti(nil, ops))
	results := jute.DecodeKeeperReadResults(d)
	k.wantConsumed(d)
	return results
}

// get returns the data of a node, or the text of the error.
func (k *readsKit) get(path string) string {
	k.Helper()
	code, d := k.call(messages.OpGetData, (&jute.PathWatch{Path: []byte(path)}).Append(nil))
	if code != messages.ErrOK {
		return code.Error()
	}
	return string(d.Buffer())
}

// names returns the sorted children of a node, and checks that its Stat agrees with them.
func (k *readsKit) names(path string) string {
	k.Helper()
	_, d := k.call(messages.OpGetChildren2, (&jute.PathWatch{Path: []byte(path)}).Append(nil))
	reply := jute.DecodeChildrenReply(d, messages.OpGetChildren2)
	if k.wantConsumed(d); int(reply.Stat.NumChildren) != len(reply.Children) {
		k.Errorf("%s has the children %v, but its Stat counts %d", path, reply.Children, reply.Stat.NumChildren)
	}
	return strings.Join(slices.Sorted(slices.Values(reply.Children)), " ")
}

func (k *readsKit) want(got, want any) {
	k.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		k.Errorf("got %v, want %v", got, want)
	}
}

func pathPart(op messages.OpCode, path string, watch bool) jute.MultiOp {
	return jute.MultiOp{Op: op, Record: jute.PathWatch{Path: []byte(path), Watch: watch}}
}

func TestKeeperNodes(t *testing.T) {
	k := newReadsKit(t)
	k.f.options.Conn.KeeperMaxFrame, k.f.options.KeeperZone = 5000, "east"
	k.apply(&messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.1=a:1:2\nserver.2=b:1:2\nversion=1"), Version: 1})
	for _, k.keeper = range []bool{false, true} {
		k.want(k.names("/keeper"), "api_version availability_zone config feature_flags max_request_size")
		k.want(k.get("/keeper/feature_flags"), "\xff\xff")
		k.want(k.get("/keeper/api_version"), "2")
		k.want(k.get("/keeper/max_request_size"), "5000")
		k.want(k.get("/keeper/availability_zone"), "east")
		k.want(k.get("/keeper/config"), "server.1=a:1:2\nserver.2=b:1:2")
		for _, path := range []string{"/keeper/", "/keeper/other", "/keeper/config/x", "/keeperx"} {
			k.want(k.get(path), messages.ErrNoNode)
		}
		results := k.multi(pathPart(messages.OpGetData, "/keeper/api_version", false), pathPart(messages.OpGetChildren, "/keeper", false))
		k.want([]any{string(results[0].Value), results[0].Stat, len(results[1].Names)}, []any{"2", messages.Stat{DataLength: 1}, 5})
		_, d := k.call(messages.OpGetACL, jute.AppendString(nil, "/keeper"))
		k.want(jute.DecodeACLReply(d).ACL, messages.WorldACL(messages.PermRead))
		_, d = k.call(messages.OpGetAllChildrenNumber, jute.AppendString(nil, "/keeper"))
		k.want(d.Int(), 5)
	}
	k.want(k.names("/"), "keeper zookeeper")
	k.keeper = false
	k.want(k.names("/"), "zookeeper")

	k.f.options.Prep.ExtendedTypes, k.f.options.Conn.KeeperMaxFrame, k.f.options.KeeperZone = false, 1023, ""
	k.want(k.get("/keeper/feature_flags"), "\xff\xf5")
	k.apply(&messages.SetACLTxn{Path: messages.RootPath, ACL: messages.WorldACL(messages.PermAdmin)})
	k.apply(&messages.SetACLTxn{Path: messages.ConfigPath, ACL: messages.WorldACL(messages.PermAdmin)})
	k.want(k.get("/keeper/config"), messages.ErrNoAuth)
	k.f.keeper.SetMembers(false)
	k.want(k.names("/keeper"), "config max_request_size")
	k.want(k.get("/keeper/feature_flags"), messages.ErrNoNode)
	k.want(k.get("/keeper/api_version"), messages.ErrNoNode)
}

func TestStoredNodesAtKeeperPaths(t *testing.T) {
	k := newReadsKit(t)
	for _, path := range []string{"/keeper", "/keeper/feature_flags", "/keeper/mine"} {
		k.create(path, "stored", messages.PermAll)
	}
	k.want(k.get("/keeper/feature_flags"), "\xff\xff")
	k.want(k.get("/keeper/mine"), "stored")
	k.want(k.names("/"), "keeper zookeeper")
	k.f.keeper.SetMembers(false)
	k.want(k.get("/keeper/feature_flags"), messages.ErrNoNode)
	k.keeper = false
	k.want(k.get("/keeper/feature_flags"), "stored")
	k.want(k.names("/keeper"), "feature_flags mine")
}

func TestReadsWithoutKeeperSetting(t *testing.T) {
	k := newReadsKit(t)
	k.keeper, k.f.keeper = false, stage.NewKeeper(false)
	k.want(k.get("/keeper/feature_flags"), messages.ErrNoNode)
	_, code := k.list(messages.OpFilteredList, jute.ListRequest{Path: []byte("/")})
	k.want(code, messages.ErrUnimplemented)
}

func TestFormsOfFailedMultiReadParts(t *testing.T) {
	const end = "ffffffff01ffffffff"
	k := newReadsKit(t)
	reply := func(op jute.MultiOp) string {
		code, d := k.call(messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{op}))
		return fmt.Sprint(int32(code), " ", hex.EncodeToString(d.Rest()))
	}
	k.want(reply(pathPart(messages.OpGetData, "/a", false)), "0 0000000400ffffff9b"+end)
	k.want(reply(pathPart(messages.OpExists, "/a", false)), "0 0000000300ffffff9b"+end)
	k.want(reply(jute.MultiOp{Op: messages.OpFilteredList, Record: jute.ListRequest{Path: []byte("/a")}}), "0 0000000c00ffffff9b"+end)
	k.want(reply(jute.MultiOp{Op: messages.OpListWithOptions, Record: jute.ListRequest{Version: 3}}), "-6 ")
	k.want(reply(jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/a"}}), "-5 ")
	k.keeper = false
	k.want(reply(pathPart(messages.OpGetData, "/a", false)), "0 ffffffff00ffffff9bffffff9b"+end)
	k.want(reply(pathPart(messages.OpExists, "/a", false)), "-5 ")
}

func TestWatchesInMultiRead(t *testing.T) {
	k := newReadsKit(t)
	k.create("/a", "", messages.PermAll)
	k.create("/a/secret", "", messages.PermWrite)
	k.keeper = false
	k.multi(pathPart(messages.OpGetData, "/a", true))
	k.want(k.f.watches.table.All(), 0)
	k.keeper = true
	k.multi(pathPart(messages.OpGetData, "/missing", true), pathPart(messages.OpExists, "/a/secret", true),
		jute.MultiOp{Op: messages.OpFilteredListWithStats, Record: jute.ListRequest{Path: []byte("/a"), Watch: true}})
	k.want(k.f.watches.table.All(), 0)
	k.f.watches.maxWatches = 2
	results := k.multi(pathPart(messages.OpExists, "/a/b", true), pathPart(messages.OpGetChildren2, "/a", true),
		pathPart(messages.OpGetData, "/a", true), pathPart(messages.OpGetData, "/a", false))
	k.want([]messages.ErrCode{results[0].Err, results[1].Err, results[2].Err, results[3].Err},
		[]messages.ErrCode{messages.ErrNoNode, messages.ErrOK, messages.ErrBadArguments, messages.ErrOK})
	k.create("/a/b", "", messages.PermAll)
	k.want(len(k.replies()), 2)
}

func TestKeeperRepliesAboveTheLimit(t *testing.T) {
	k := newReadsKit(t)
	k.f.options.Conn.KeeperReplyLimit = 5 * lendAbove / 2
	k.create("/a", "", messages.PermAll)
	for _, path := range []string{"/a/x", "/a/y", "/a/z"} {
		k.create(path, strings.Repeat("v", lendAbove), messages.PermAll)
	}
	_, code := k.list(messages.OpFilteredListWithStats, jute.ListRequest{Path: []byte("/a"), WithData: true, Watch: true})
	k.want([]any{code, k.f.watches.table.All(), k.logged}, []any{messages.ErrBadArguments, 0,
		[]string{"the reply would exceed " + text.FormatSize(5*lendAbove/2) + "; read fewer nodes in one request"}})
	get := pathPart(messages.OpGetData, "/a/x", false)
	results := k.multi(get, get, get, pathPart(messages.OpExists, "/a", false))
	k.want([]any{len(results[1].Value), results[2].Err, results[3].Err}, []any{lendAbove, messages.ErrBadArguments, messages.ErrOK})
}
