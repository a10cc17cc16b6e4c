package jute

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// samplesFile has a line "NAME OPCODE 0xRECORD" for each sample. The packages that use the targets of requests pin their results for
// each line, in a file testdata/targets.
const samplesFile = "testdata/requests.txt"

type requestSample struct {
	name string
	op   messages.OpCode
	body []byte
}

// samplesOf returns each form of an operation other than a multi.
func samplesOf(t testing.TB, op messages.OpCode, path string) (list []requestSample) {
	add := func(form string, body []byte) { list = append(list, requestSample{op.String() + form, op, body}) }
	value := []byte("value")
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeDigest, ID: "a:b"}}}
	listing := func(form string, q ListRequest) {
		q.Version = ListOrdered
		q.Path = []byte(path)
		q.StartAfter = "name"
		add(form, q.Append(nil, op))
	}
	switch op.Base() {
	case messages.OpPing, messages.OpWhoAmI, messages.OpCloseSession, messages.OpCreateSession:
		add("", nil)
	case messages.OpAuth:
		add("", (&AuthPacket{Scheme: messages.SchemeDigest, Auth: value}).Append(nil))
	case messages.OpSASL:
		add("", AppendBuffer(nil, value))
	case messages.OpReconfig:
		add("", (&ReconfigRequest{Leaving: "3"}).Append(nil))
	case messages.OpCreate, messages.OpCreateIfNotExists:
		add("", (&CreateRequest{Path: path, Data: value, ACL: acl}).Append(nil, op))
		add(",sequential", (&CreateRequest{Path: path, Flags: 2}).Append(nil, op))
	case messages.OpDelete, messages.OpCheck, messages.OpCheckNotExists, messages.OpTryRemove:
		add("", (&PathVersion{Path: path}).Append(nil))
	case messages.OpCheckStat:
		add("", (&CheckStatRequest{Path: path}).Append(nil))
	case messages.OpRemoveRecursive:
		add("", (&RemoveRecursiveRequest{Path: path, Limit: 2}).Append(nil))
		add(",single", (&RemoveRecursiveRequest{Path: path, Limit: 1}).Append(nil))
	case messages.OpSetData:
		add("", (&SetDataRequest{Path: path, Data: value}).Append(nil))
	case messages.OpSetACL:
		add("", (&SetACLRequest{Path: path, ACL: acl}).Append(nil))
	case messages.OpPut:
		for mode, form := range []string{",new", ",change", ",replace", ",creates"} {
			add(form, (&PutRequest{Path: path, Mode: PutMode(mode), Data: value, ACL: acl}).Append(nil))
		}
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren:
		add("", (&PathWatch{Path: []byte(path)}).Append(nil))
		add(",watch", (&PathWatch{Path: []byte(path), Watch: true}).Append(nil))
	case messages.OpGetACL, messages.OpSync, messages.OpDeleteContainer, messages.OpGetAllChildrenNumber:
		add("", Path(path).Append(nil))
	case messages.OpGetEphemerals:
		add("", Path(path).Append(nil))
		add(",space", Path(path+" ").Append(nil))
	case messages.OpCheckWatches, messages.OpRemoveWatches:
		add("", (&PathMode{Path: path, Mode: 1}).Append(nil))
	case messages.OpAddWatch:
		add("", (&PathMode{Path: path}).Append(nil))
		add(",recursive", (&PathMode{Path: path, Mode: int32(messages.WatchPersistentRecursive)}).Append(nil))
	case messages.OpSetWatches:
		paths := []string{"/z", path}
		add(",none", (&SetWatches{}).Append(nil, op))
		add(",data", (&SetWatches{Data: paths}).Append(nil, op))
		add(",exist", (&SetWatches{Exist: paths}).Append(nil, op))
		add(",child", (&SetWatches{Child: paths}).Append(nil, op))
		if op == messages.OpSetWatches2 {
			add(",persistent", (&SetWatches{Persistent: paths}).Append(nil, op))
			add(",recursive", (&SetWatches{Data: paths[:1], PersistentRecursive: paths[1:]}).Append(nil, op))
		}
	case messages.OpChildrenPage:
		add("", (&ChildrenPageRequest{Path: path, Prefix: "name"}).Append(nil))
	case messages.OpWalk:
		add("", (&WalkRequest{Path: path}).Append(nil))
		add(",all", (&WalkRequest{Path: path, Data: true, ACL: true, Find: messages.Find{Name: "name"}}).Append(nil))
		add(",lookup", (&WalkRequest{Path: path, LongCreates: true, Single: true}).Append(nil))
	case messages.OpFilteredList, messages.OpListRecursive:
		listing("", ListRequest{Watch: true})
	case messages.OpListWithOptions:
		listing(",recursive", ListRequest{Recursive: true})
		listing(",recursive,values", ListRequest{Recursive: true, WithStat: true, WithData: true})
		fallthrough
	case messages.OpFilteredListWithStats:
		listing("", ListRequest{Watch: true})
		listing(",stats", ListRequest{WithStat: true})
		listing(",values", ListRequest{WithData: true})
	case messages.OpMulti, messages.OpMultiRead:
	default:
		t.Fatalf("%v has no sample", op)
	}
	return list
}

// requestSamples returns every form of every operation for the node /a: alone, and after an operation on /z in a multi that admits it.
// Reads are repeated for the empty path, which is another name for the root.
func requestSamples(t testing.TB) (list []requestSample) {
	part := func(dst []byte, s requestSample) []byte {
		return append(AppendMultiHeader(dst, MultiHeader{Op: s.op, Err: -1}), s.body...)
	}
	for _, op := range messages.OpCodes() {
		forms := samplesOf(t, op, "/a")
		if op.IsRead() || op == messages.OpAddWatch || op == messages.OpSetWatches2 {
			for _, s := range samplesOf(t, op, "") {
				s.name += ",unnamed"
				forms = append(forms, s)
			}
		}
		list = append(list, forms...)
		multi := messages.OpMultiRead
		first := samplesOf(t, messages.OpGetChildren, "/z")[0]
		if op.IsWrite() {
			multi = messages.OpMulti
			first = samplesOf(t, messages.OpCheck, "/z")[0]
		}
		for _, s := range forms {
			body := AppendMultiEnd(part(part(nil, first), s))
			if _, err := decodeParts(multi, body); err == nil {
				list = append(list, requestSample{multi.String() + ":" + s.name, multi, body})
			}
		}
	}
	for _, s := range slices.Clone(list) {
		if slices.Contains([]string{"create", "setACL", "getData", "put,new", "removeRecursive", "multi:setData", "multiRead:getData"}, s.name) {
			list = append(list, requestSample{s.name + ",truncated", s.op, s.body[:len(s.body)-1]})
		}
	}
	return append(list, requestSample{"multi:", messages.OpMulti, AppendMultiEnd(nil)}, requestSample{"unknown", 999, AppendString(nil, "/a")})
}

func decodeParts(op messages.OpCode, body []byte) (parts []MultiOp, err error) {
	d := NewDecoder(body)
	if op == messages.OpMulti {
		parts = DecodeMulti(&d, false)
	} else {
		parts = DecodeKeeperMultiRead(&d)
	}
	return parts, d.Err()
}

func TestEveryOperationHasSamples(t *testing.T) {
	var want strings.Builder
	for _, s := range requestSamples(t) {
		fmt.Fprintf(&want, "%s %d 0x%x\n", s.name, s.op, s.body)
	}
	if *update {
		if err := os.WriteFile(samplesFile, []byte(want.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(samplesFile); err != nil || string(got) != want.String() {
		t.Errorf("%s is outdated (%v): run this test with -update, and then each TestTargetsOfEveryOperation with -rewrite", samplesFile, err)
	}
}
