package e2e_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	pauseRequest  = flag.Int("pause.request", 16<<20, "keeper.maxRequestSize, which is the size of the largest multi")
	pauseChildren = flag.Int("pause.children", 12_000_000, "the number of children that BenchmarkLargeRead lists")
	pauseData     = flag.String("pause.data", "", "a directory that keeps the tree of BenchmarkLargeRead for later runs of the same size")
)

const (
	manyCreates   = 250_000
	maxEphemerals = 1_000_000 // the default of maxEphemeralsPerSession
	maxRemoval    = 16 << 20  // bytes in the transaction of a recursive removal
	maxClose      = 8 << 20   // bytes of paths up to which a session is closed in one transaction
	ephemeralFlag = 1
)

// largeWrites prepare a request below an empty parent, and return it with its number of operations.
var largeWrites = []struct {
	name    string
	prepare func(w *servertest.Wire, parent string) (operations int, frame []byte)
}{
	{"multi-250k", func(_ *servertest.Wire, parent string) (int, []byte) {
		return manyCreates, multiFrame(messages.OpMulti, manyCreates, func(i int) jute.MultiOp { return createOp(childPath(parent, i), 0) })
	}},
	{"multi-max-creates", func(_ *servertest.Wire, parent string) (int, []byte) {
		return largestMulti(messages.OpMulti, func(i int) jute.MultiOp { return createOp(childPath(parent, i), 0) })
	}},
	{"multi-max-sets", func(_ *servertest.Wire, parent string) (int, []byte) {
		return largestMulti(messages.OpMulti, func(int) jute.MultiOp {
			return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: parent, Version: -1}}
		})
	}},
	{"remove", func(w *servertest.Wire, parent string) (int, []byte) {
		n := maxRemoval / messages.TxnSize(&messages.DeleteTxn{Path: childPath(parent, 0)})
		createAll(w, n-1, 0, func(i int) string { return childPath(parent, i) })
		return n, jutetest.Request(1, messages.OpRemoveRecursive, (&jute.RemoveRecursiveRequest{Path: parent, Limit: math.MaxInt32}).Append(nil))
	}},
	{"close-one-txn", func(w *servertest.Wire, parent string) (int, []byte) {
		n := maxClose / (messages.PathSize + len(childPath(parent, 0)))
		createAll(w, n, ephemeralFlag, func(i int) string { return childPath(parent, i) })
		return n, jutetest.Request(1, messages.OpCloseSession, nil)
	}},
	{"close-max", func(w *servertest.Wire, parent string) (int, []byte) {
		createAll(w, maxEphemerals, ephemeralFlag, func(i int) string { return childPath(parent, i) })
		return maxEphemerals, jutetest.Request(1, messages.OpCloseSession, nil)
	}},
}

// BenchmarkLargeWrite sends the largest writes that the limits allow to the leader of real processes:
//
//	go test ./server/tests/e2e -run '^$' -bench LargeWrite -benchtime 3x
//
// It reports the mean duration of the request, the leader's CPU time per operation, and the longest time that another client has waited
// for a read, a read with a watch, a read of the affected parent, a ping and a write. The CPU time includes serving those clients. An
// election or a lost session fails the benchmark. The case "pipelined" sends the creates of "multi-250k" singly, for comparison.
func BenchmarkLargeWrite(b *testing.B) {
	forEachSize(b, func(b *testing.B, voters int) {
		run := func(name string, measure func(p *pauseMeter, w *servertest.Wire, parent string)) {
			b.Run(name, func(b *testing.B) {
				p := &pauseMeter{b: b, e: startProcesses(b, voters, "")}
				for b.Loop() {
					w, parent := keeperWire(b, p.e), number("/%d", p.requests)
					createAll(w, 1, 0, func(int) string { return parent })
					p.parent = parent
					measure(p, w, parent)
				}
				p.report()
			})
		}
		run("pipelined", measurePipelined)
		run("multi-failing", measureFailingMulti)
		for _, c := range largeWrites {
			run(c.name, func(p *pauseMeter, w *servertest.Wire, parent string) {
				operations, frame := c.prepare(w, parent)
				p.measure(operations, func() error { return roundTrip(w, frame) })
			})
		}
	})
}

func measurePipelined(p *pauseMeter, w *servertest.Wire, parent string) {
	var frames bytes.Buffer
	for i := range manyCreates {
		q := createOp(childPath(parent, i), 0).Record.(jute.CreateRequest)
		frames.Write(jutetest.Request(int32(i+1), messages.OpCreate, q.Append(nil, messages.OpCreate)))
	}
	p.measure(manyCreates, func() (err error) {
		go w.Send(frames.Bytes())
		for i := 0; i < manyCreates && err == nil; i++ {
			err = skipReply(w, messages.OpCreate)
		}
		return err
	})
}

// measureFailingMulti sends a multi whose last create repeats its first.
func measureFailingMulti(p *pauseMeter, w *servertest.Wire, parent string) {
	frame := multiFrame(messages.OpMulti, manyCreates+1, func(i int) jute.MultiOp { return createOp(childPath(parent, i%manyCreates), 0) })
	p.measure(manyCreates, func() error {
		if err := roundTrip(w, frame); !errors.Is(err, errMultiFailed) {
			return errors.Join(errors.New("the multi was not rejected"), err)
		}
		return nil
	})
}

const listedPath = "/l"

// BenchmarkLargeRead is like BenchmarkLargeWrite for reads. An operation is a child of the listed node, an ephemeral node or a part of a
// multiRead. A child is created and deleted before each listing, so that its reply is not cached. The sorted order does stay cached, so
// only the first ordered listing of a run includes the sorting.
//
//	go test ./server/tests/e2e -run '^$' -bench LargeRead/servers=1 -benchtime 1x -timeout 1h
func BenchmarkLargeRead(b *testing.B) {
	forEachSize(b, func(b *testing.B, voters int) {
		e := startProcesses(b, voters, *pauseData)
		if w := keeperWire(b, e); !nodeExists(w, listedPath) {
			createAll(w, 1, 0, func(int) string { return listedPath })
			createAll(w, *pauseChildren, 0, func(i int) string { return childPath(listedPath, i) })
		}
		for _, c := range largeListings() {
			b.Run(c.name, func(b *testing.B) {
				if c.churn {
					defer startChurn(b, e)()
				}
				measureRead(b, e, keeperWire(b, e), *pauseChildren, c.frame)
			})
		}
		b.Run("multi-max-reads", func(b *testing.B) {
			n, frame := largestMulti(messages.OpMultiRead, func(i int) jute.MultiOp {
				return jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(childPath(listedPath, i%*pauseChildren))}}
			})
			measureRead(b, e, keeperWire(b, e), n, frame)
		})
		b.Run("ephemerals", func(b *testing.B) {
			w := keeperWire(b, e)
			createAll(w, maxEphemerals, ephemeralFlag, func(i int) string { return childPath(listedPath, i) + "e" })
			measureRead(b, e, w, maxEphemerals, jutetest.Request(1, messages.OpGetEphemerals, jute.AppendString(nil, "/")))
			mustSucceed(b, roundTrip(w, jutetest.Request(1, messages.OpCloseSession, nil)))
		})
	})
}

type largeListing struct {
	name  string
	frame []byte
	churn bool // another client creates and deletes children meanwhile
}

func largeListings() []largeListing {
	path := []byte(listedPath)
	list := func(q jute.ListRequest) []byte {
		q.Path, q.Version = path, max(q.Version, jute.ListUnordered)
		return jutetest.Request(1, messages.OpListWithOptions, q.Append(nil, messages.OpListWithOptions))
	}
	return []largeListing{
		{name: "children", frame: jutetest.Request(1, messages.OpGetChildren, (&jute.PathWatch{Path: path}).Append(nil))},
		{name: "children2-watch", frame: jutetest.Request(1, messages.OpGetChildren2, (&jute.PathWatch{Path: path, Watch: true}).Append(nil))},
		{name: "multi-children", frame: multiFrame(messages.OpMultiRead, 1, func(int) jute.MultiOp {
			return jute.MultiOp{Op: messages.OpGetChildren, Record: jute.PathWatch{Path: path}}
		})},
		{name: "filtered", frame: list(jute.ListRequest{Filter: jute.ListPersistent})},
		{name: "stats", frame: list(jute.ListRequest{WithStat: true, WithData: true, Limit: 3_000_000})},
		{name: "shuffled", frame: list(jute.ListRequest{Shuffle: true, Limit: 1_500_000})},
		{name: "recursive", frame: list(jute.ListRequest{Recursive: true})},
		{name: "recursive-churn", frame: list(jute.ListRequest{Recursive: true}), churn: true},
		{name: "count", frame: jutetest.Request(1, messages.OpGetAllChildrenNumber, jute.AppendString(nil, listedPath))},
		{name: "ordered-churn", frame: list(jute.ListRequest{Version: jute.ListOrdered, Limit: 1000}), churn: true},
		{name: "ordered-first", frame: list(jute.ListRequest{Version: jute.ListOrdered, Limit: 1000})},
		{name: "ordered-all", frame: list(jute.ListRequest{Version: jute.ListOrdered})},
		{name: "page", frame: jutetest.Request(1, messages.OpChildrenPage, (&jute.ChildrenPageRequest{Path: listedPath, Now: true}).Append(nil))},
	}
}

func measureRead(b *testing.B, e *servertest.Ensemble, w *servertest.Wire, operations int, frame []byte) {
	p := &pauseMeter{b: b, e: e, parent: listedPath}
	for b.Loop() {
		mustSucceed(b, roundTrip(w, churnFrame(0, 1)))
		p.measure(operations, func() error { return roundTrip(w, frame) })
	}
	p.report()
}

// startChurn creates and deletes children of the listed node as fast as one client can, until stop is called.
func startChurn(b *testing.B, e *servertest.Ensemble) (stop func()) {
	const batch = 100
	w := keeperWire(b, e)
	var stopped atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; !stopped.Load(); i += batch {
			if err := roundTrip(w, churnFrame(i, batch)); err != nil {
				b.Errorf("failed to create and delete children: %v", err)
				return
			}
		}
	})
	return func() {
		stopped.Store(true)
		running.Wait()
	}
}

// churnFrame returns a multi that creates n children of the listed node and deletes them again.
func churnFrame(first, n int) []byte {
	return multiFrame(messages.OpMulti, 2*n, func(i int) jute.MultiOp {
		path := childPath(listedPath, first+i%n) + "c"
		if i < n {
			return createOp(path, 0)
		}
		return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
	})
}

func forEachSize(b *testing.B, run func(b *testing.B, voters int)) {
	for _, voters := range []int{1, 3} {
		b.Run(number("servers=%d", voters), func(b *testing.B) { run(b, voters) })
	}
}

// childPath returns distinct paths of equal length. The odd factor scatters them, so that they are not created in sorted order.
func childPath(parent string, i int) string {
	return fmt.Sprintf("%s/%08x", parent, uint32(i)*0x9e3779b1)
}

func createOp(path string, flags int32) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll), Flags: flags}}
}

func multiFrame(op messages.OpCode, n int, part func(i int) jute.MultiOp) []byte {
	ops := make([]jute.MultiOp, n)
	for i := range ops {
		ops[i] = part(i)
	}
	return jutetest.Request(1, op, jute.AppendMulti(nil, ops))
}

// largestMulti fills a request with parts of equal size.
func largestMulti(op messages.OpCode, part func(i int) jute.MultiOp) (n int, frame []byte) {
	empty := len(multiFrame(op, 0, part))
	n = (*pauseRequest - empty) / (len(multiFrame(op, 1, part)) - empty)
	return n, multiFrame(op, n, part)
}

func createAll(w *servertest.Wire, n int, flags int32, path func(i int) string) {
	const batch = 2000
	for first := 0; first < n; first += batch {
		create := func(i int) jute.MultiOp { return createOp(path(first+i), flags) }
		mustSucceed(w.T, roundTrip(w, multiFrame(messages.OpMulti, min(batch, n-first), create)))
	}
}

func nodeExists(w *servertest.Wire, path string) bool {
	return roundTrip(w, jutetest.Request(1, messages.OpExists, (&jute.PathWatch{Path: []byte(path)}).Append(nil))) == nil
}
