package e2e_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// refusalScope is the part of a multi that fails.
type refusalScope int

const (
	wholeMulti      refusalScope = iota
	discardedMulti               // the server has not read its operations
	oneOperation                 // at a limit or a quota
	ordinaryFailure              // of one operation, as in ZooKeeper
)

const refusedPath = "/app/refused"

// refusalCase is a reason for which the creation of refusedPath fails.
type refusalCase struct {
	name              string
	scope             refusalScope
	code, legacy, own messages.ErrCode // the last two are zero unless those clients get another code
	reason            bool             // Troupe's client gets a reason
	closes            bool             // the server closes the connection
	voters            int              // of an ensemble, in which the clients use a follower

	keys    []string
	stages  []custom.Spec
	size    int // of the value
	mode    client.Mode
	prepare func(t *testing.T, c *client.Client, fsys *smallFS)
}

func refusalCases() []refusalCase {
	const bad = messages.ErrBadArguments
	rejecting := func(place custom.Place, code messages.ErrCode) []custom.Spec {
		return []custom.Spec{stageOf("rule", place, custom.Refuse, 0, func(b []custom.Item) []custom.Item {
			for i := range b {
				if b[i].Op() == messages.OpMulti || (b[i].Op().IsWrite() && b[i].Path() == refusedPath) {
					b[i].Reject(code, "refused")
				}
			}
			return b
		})}
	}
	return []refusalCase{
		{name: "full disk", code: messages.ErrNotReadOnly, legacy: bad, keys: []string{"preAllocSize=8192"}, prepare: fillDisk},
		{name: "full tree", scope: oneOperation, code: bad, own: messages.ErrQuotaExceeded, reason: true,
			keys: []string{"maxTreeMemory=16MiB"}, size: 600_000, prepare: fillTree},
		{name: "ephemeral limit", scope: oneOperation, code: bad, keys: []string{"maxEphemeralBytesPerSession=4"}, mode: client.Ephemeral},
		{name: "ephemeral limit on a follower", scope: oneOperation, code: bad, voters: 2,
			keys: []string{"maxEphemeralBytesPerSession=4"}, mode: client.Ephemeral},
		{name: "missing login", code: messages.ErrSessionClosedNeedsAuth, legacy: messages.ErrAuthFailed, closes: true,
			keys: []string{"enforce.auth.enabled=true", "enforce.auth.schemes=digest"}},
		{name: "throttling", code: messages.ErrThrottledOp, legacy: bad, reason: true,
			stages: rejecting(custom.BeforeRequest, messages.ErrThrottledOp)},
		{name: "stage before prep", code: messages.ErrNoAuth, reason: true, stages: rejecting(custom.BeforePrep, messages.ErrNoAuth)},
		{name: "stage after prep", code: bad, reason: true, voters: 2, stages: rejecting(custom.BeforeProposal, bad)},
		{name: "oversized", scope: discardedMulti, code: bad, keys: []string{"jute.maxbuffer=1000", "oversizedRequests=error"}, size: 2000},
		{name: "quota", scope: oneOperation, code: messages.ErrQuotaExceeded, legacy: bad, size: 1000, prepare: setHardQuota},
		{name: "quota on a follower", scope: oneOperation, code: messages.ErrQuotaExceeded, legacy: bad, voters: 2,
			size: 1000, prepare: setHardQuota},
		{name: "node error", scope: ordinaryFailure, code: messages.ErrNoAuth, prepare: closeParent},
	}
}

func fillDisk(t *testing.T, c *client.Client, fsys *smallFS) {
	fsys.free.Store(0)
	servertest.Eventually(t, "a full disk", func() bool {
		_, err := c.Set(servertest.Context(t), "/app", make([]byte, 100<<10), client.AnyVersion)
		return errors.Is(err, client.ErrNotReadOnly)
	})
}

func fillTree(t *testing.T, c *client.Client, _ *smallFS) {
	for i := range 100 {
		if _, err := c.Create(servertest.Context(t), fmt.Sprint("/filler", i), make([]byte, 500_000), client.Persistent); err != nil {
			return
		}
	}
}

func setHardQuota(t *testing.T, c *client.Client, _ *smallFS) {
	for _, node := range [][2]string{
		{messages.QuotaLimitNode, "count=-1,bytes=-1=;byteHardLimit=100;countHardLimit=-1"}, {messages.QuotaStatNode, "count=0,bytes=0"},
	} {
		path := messages.QuotaPath + "/app/" + node[0]
		if _, err := c.CreateWith(servertest.Context(t), path, []byte(node[1]), client.CreateOptions{Parents: true}); err != nil {
			t.Fatal(err)
		}
	}
}

func closeParent(t *testing.T, c *client.Client, _ *smallFS) {
	if _, err := c.SetACL(servertest.Context(t), "/app", messages.WorldACL(messages.PermRead), client.AnyVersion); err != nil {
		t.Fatal(err)
	}
}

// refusalReply is what a library can find in the reply to a failed write.
type refusalReply struct {
	header  messages.ErrCode
	results []messages.ErrCode
	reason  bool
}

// want returns the reply to the create, or to a multi that has the create between two checks.
func (c *refusalCase) want(library, option string, op messages.OpCode) refusalReply {
	const skipped = messages.ErrRuntimeInconsistency
	code := cmp.Or(map[string]messages.ErrCode{"legacy": c.legacy, "troupe": c.own}[library], c.code)
	want := refusalReply{header: code, results: []messages.ErrCode{messages.ErrOK, code, skipped}, reason: c.reason && library == "troupe"}
	switch c.scope {
	case wholeMulti:
		want.results = []messages.ErrCode{code, skipped, skipped}
	case discardedMulti:
		want.results = []messages.ErrCode{code}
	}
	switch {
	case op != messages.OpMulti, library == "troupe" && (c.scope == wholeMulti || c.scope == discardedMulti):
		want.results = nil
	case c.scope == ordinaryFailure, library == "troupe", option == "results":
		want.header = messages.ErrOK
	case library == "aiozk":
		want.results = nil
	}
	return want
}

// libraryWire opens a session with the handshake of a library.
func libraryWire(t *testing.T, address, library string) *servertest.Wire {
	r := jutetest.NewSessionRequest(servertest.Timeout)
	r.HasReadOnly = library != "legacy"
	if library == "aiozk" {
		r.Password = []byte{0}
	}
	record := r.Append(nil)
	if library == "troupe" {
		record = r.AppendWantingReasons(nil)
	}
	w := servertest.DialWire(t, address)
	w.Send(jutetest.Frame(record))
	if _, err := w.Frame(); err != nil {
		t.Fatal(err)
	}
	return w
}

func refusalOf(w *servertest.Wire, op messages.OpCode, record []byte) (got refusalReply) {
	w.Send(jutetest.Request(1, op, record))
	r, err := w.Next()
	got.header = r.Err
	d := r.Decoder()
	rest := r.Body
	if len(rest) > 0 && jute.DecodeRejection(rest) == nil {
		for _, result := range jute.DecodeMultiResults(d) {
			got.results = append(got.results, result.Err)
		}
		rest = d.Rest()
	}
	got.reason = jute.DecodeRejection(rest) != nil
	if err != nil || d.Err() != nil || (len(rest) > 0 && !got.reason) {
		w.T.Fatalf("invalid reply %x to %v: %v", r.Body, op, errors.Join(err, d.Err()))
	}
	return got
}

// start returns the member that the clients use, and its disk.
func (c *refusalCase) start(t *testing.T, option string) (*servertest.Member, *smallFS) {
	keys := servertest.Keys(c.keys...)
	if option != "default" {
		keys["refusedMulti"] = option
	}
	e := servertest.New(t, servertest.Options{Voters: c.voters, Keys: keys, Stages: c.stages})
	fsys := &smallFS{FS: disk.NewMemFS()}
	fsys.free.Store(1 << 40)
	if c.voters > 1 {
		return e.StartAll().Follower(), nil
	}
	e.Members[0].FS = fsys
	return e.StartAll().Members[0], fsys
}

func (c *refusalCase) run(t *testing.T, option string) {
	m, fsys := c.start(t, option)
	ctx, admin := servertest.Context(t), m.Connect()
	if err := admin.AddAuth(ctx, "digest", []byte("admin:secret")); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Create(ctx, "/app", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	type caller struct {
		library string
		op      messages.OpCode
		wire    *servertest.Wire
	}
	var callers []caller // they connect first, because a full disk refuses new sessions
	for _, library := range []string{"zookeeper", "legacy", "aiozk", "troupe"} {
		for _, op := range []messages.OpCode{messages.OpCreate, messages.OpMulti} {
			callers = append(callers, caller{library, op, libraryWire(t, m.Address(), library)})
		}
	}
	plain := servertest.Connect(t, m.Address(), func(o *client.Options) { o.NoReasons = true })
	if c.prepare != nil {
		c.prepare(t, admin, fsys)
	}

	create := jute.CreateRequest{Path: refusedPath, Data: make([]byte, c.size), ACL: actortest.OpenACL(), Flags: int32(c.mode)}
	check := client.CheckOp("/app", client.AnyVersion)
	ops := []jute.MultiOp{check, {Op: messages.OpCreate, Record: create}, check}
	records := map[messages.OpCode][]byte{
		messages.OpCreate: create.Append(nil, messages.OpCreate), messages.OpMulti: jute.AppendMulti(nil, ops),
	}
	for _, from := range callers {
		got := refusalOf(from.wire, from.op, records[from.op])
		want := c.want(from.library, option, from.op)
		if got.header != want.header || !slices.Equal(got.results, want.results) || got.reason != want.reason {
			t.Errorf("%v of %s: got %+v, want %+v", from.op, from.library, got, want)
		}
		if c.closes {
			from.wire.MustEnd(from.library)
		} else {
			from.wire.MustServe(from.library)
		}
	}
	if _, err := plain.Multi(ctx, ops...); err == nil || (!c.closes && !errors.Is(err, c.code)) {
		t.Errorf("the Go client without reasons got %v, want %v", err, c.code)
	}
	if _, _, err := admin.Get(ctx, refusedPath); !errors.Is(err, client.ErrNoNode) {
		t.Errorf("reading the refused node: got %v, want NoNode", err)
	}
}

// The suite deviations in server/tests/interop shows how the libraries react to these replies.
func TestRefusalNeverLooksLikeSuccess(t *testing.T) {
	t.Parallel()
	for _, c := range refusalCases() {
		for _, option := range []string{"default", "results"} {
			t.Run(c.name+"/"+option, func(t *testing.T) {
				t.Parallel()
				c.run(t, option)
			})
		}
	}
}
