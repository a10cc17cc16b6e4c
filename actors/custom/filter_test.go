package custom

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestFilterCoversEveryOperation(t *testing.T) {
	for op := messages.OpCode(-20); op < 2000; op++ {
		if (op.Known() || op.IsWrite() || op.IsKeeper()) && bit(op) == 0 {
			t.Errorf("a Filter cannot select %v", op)
		}
		if op.IsWrite() != slices.Contains(WriteOps(), op.Equivalent()) {
			t.Errorf("WriteOps and IsWrite disagree about %v", op)
		}
	}
}

func TestFilterSelectsRequests(t *testing.T) {
	const root = "/app/n0000000007"
	named := func(op messages.OpCode, path string) messages.Request {
		return messages.Request{Op: op, Body: jute.AppendString(nil, path)}
	}
	create := func(path string, flags int32) messages.Request {
		return messages.Request{Op: messages.OpCreate2, Body: (&jute.CreateRequest{Path: path, Flags: flags}).Append(nil, messages.OpCreate2)}
	}
	multi := func(op messages.OpCode, parts ...jute.MultiOp) messages.Request {
		return messages.Request{Op: op, Body: jute.AppendMulti(nil, parts)}
	}
	set := func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path}}
	}
	get := func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}}
	}
	sequential := jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/app/n", Flags: stage.FlagSequential}}
	for name, c := range map[string]struct {
		op      messages.OpCode
		request messages.Request
		want    bool
	}{
		"the root":              {messages.OpSetData, named(messages.OpSetData, root), true},
		"a descendant":          {messages.OpSetData, named(messages.OpSetData, root+"/a/b"), true},
		"a longer name":         {messages.OpSetData, named(messages.OpSetData, root+"x"), false},
		"the parent":            {messages.OpSetData, named(messages.OpSetData, "/app"), false},
		"another operation":     {messages.OpSetData, named(messages.OpGetData, root), false},
		"container":             {messages.OpCreate, named(messages.OpCreateContainer, root), true},
		"TTL node":              {messages.OpCreate2, named(messages.OpCreateTTL, root), true},
		"sequential":            {messages.OpCreate, create("/app/n", stage.FlagEphemeralSequential), true},
		"sequential, digits":    {messages.OpCreate, create("/app/n00", stage.FlagSequential), true},
		"sequential, elsewhere": {messages.OpCreate, create("/app/", stage.FlagSequential), false},
		"not sequential":        {messages.OpCreate, create("/app/n", stage.FlagPersistent), false},
		"put as create":         {messages.OpCreate, named(messages.OpPut, root), true},
		"put as setData":        {messages.OpSetData, named(messages.OpPut, root), true},
		"put as setACL":         {messages.OpSetACL, named(messages.OpPut, root), true},
		"sweeper":               {messages.OpDelete, named(messages.OpDeleteContainer, root), true},
		"end of a session":      {messages.OpDelete, messages.Request{Op: messages.OpCloseSession}, true},
		"start of a session":    {messages.OpCreateSession, messages.Request{Op: messages.OpCreateSession}, false},
		"multi":                 {messages.OpSetData, multi(messages.OpMulti, set("/x"), set(root)), true},
		"multi, elsewhere":      {messages.OpMulti, multi(messages.OpMulti, set("/x")), false},
		"multi, any part":       {messages.OpMulti, multi(messages.OpMulti, set(root)), true},
		"multi, other parts":    {messages.OpDelete, multi(messages.OpMulti, set(root)), false},
		"multi, sequential":     {messages.OpCreate, multi(messages.OpMulti, sequential), true},
		"multi, malformed":      {messages.OpCreate, messages.Request{Op: messages.OpMulti, Body: []byte{1}}, true},
		"multiRead":             {messages.OpGetData, multi(messages.OpMultiRead, get("/x"), get(root)), true},
		"multiRead, elsewhere":  {messages.OpGetData, multi(messages.OpMultiRead, get("/x")), false},
		"page of children":      {messages.OpGetChildren2, named(messages.OpChildrenPage, root), true},
		"walk from above":       {messages.OpGetData, named(messages.OpWalk, "/app"), true},
		"walk from no path":     {messages.OpGetData, named(messages.OpWalk, ""), true},
		"walk elsewhere":        {messages.OpGetData, named(messages.OpWalk, "/ap"), false},
		"ephemerals by prefix":  {messages.OpGetChildren, named(messages.OpGetEphemerals, "/ap"), true},
		"recursive watch":       {messages.OpAddWatch, named(messages.OpAddWatch, "/"), true},
		"restored watches":      {messages.OpAddWatch, messages.Request{Op: messages.OpSetWatches2}, true},
	} {
		m := newMatcher(Filter{Ops: []messages.OpCode{c.op}, Paths: []string{"/unused", root}})
		if got := m.item(&c.request, nil); got != c.want {
			t.Errorf("%s: selected = %v, want %v", name, got, c.want)
		}
	}
}

func TestFilterSelectsTransactions(t *testing.T) {
	deletes := Filter{Ops: []messages.OpCode{messages.OpDelete}, Paths: []string{"/app"}}
	multi := &messages.MultiTxn{Ops: []messages.MultiOp{
		{Op: messages.OpCheck}, {Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: "/app"}},
	}}
	for name, c := range map[string]struct {
		filter Filter
		op     messages.OpCode
		body   messages.TxnBody
		want   bool
	}{
		"no filter":        {Filter{}, messages.OpError, nil, true},
		"session":          {Filter{Ops: WriteOps(), Paths: []string{"/"}}, messages.OpCreateSession, &messages.CreateSessionTxn{}, true},
		"sweeper":          {deletes, messages.OpDeleteContainer, &messages.DeleteTxn{Path: "/app/a"}, true},
		"other operation":  {deletes, messages.OpCreate, &messages.CreateTxn{Path: "/app/a"}, false},
		"ephemerals":       {deletes, messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/x", "/app/a"}}, true},
		"other ephemerals": {deletes, messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/x"}}, false},
		"multi":            {deletes, messages.OpMulti, multi, true},
		"check":            {Filter{Ops: []messages.OpCode{messages.OpCheck}}, messages.OpMulti, multi, true},
		"put":              {Filter{Ops: []messages.OpCode{messages.OpSetACL}}, messages.OpPut, &messages.CreateTxn{Path: "/a"}, true},
		"reconfig": {
			Filter{Ops: []messages.OpCode{messages.OpSetData}, Paths: []string{messages.SystemPath}},
			messages.OpReconfig, &messages.SetDataTxn{Path: messages.ConfigPath}, true,
		},
	} {
		m := newMatcher(c.filter)
		if got := m.item(nil, &messages.Proposal{Header: messages.TxnHeader{Op: c.op}, Body: c.body}); got != c.want {
			t.Errorf("%s: selected = %v, want %v", name, got, c.want)
		}
	}
}

func TestInvalidFilterIsRejected(t *testing.T) {
	for want, f := range map[string]Filter{
		`invalid path "/app/"`:    {Paths: []string{"/app/"}},
		`invalid path ""`:         {Paths: []string{""}},
		"invalid operation op999": {Ops: []messages.OpCode{999}},
	} {
		_, err := Spec{ID: "s", Filter: func(Settings) Filter { return f }}.Configure(nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Configure returned %v, want %s", err, want)
		}
	}
}
