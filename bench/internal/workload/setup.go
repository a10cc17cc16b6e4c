//go:build unix

package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	bench "github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Setup and cleanup send multis of limited size, which stay well below the default jute.maxbuffer of 1 MB.
const (
	batchOps   = 500
	batchBytes = 256 << 10
)

const codeNotEmpty = -111

// batcher groups creates or deletes into multis on a synchronous connection.
type batcher struct {
	r       *runner
	conn    *bench.Client
	op      wire.Op
	records [][]byte
	bytes   int
	// tolerated lists the error codes that are not failures.
	tolerated []int32
}

// dial opens a session with the first server that accepts one.
func (r *runner) dial() (conn *bench.Client, failed error) {
	for _, server := range r.cfg.Servers {
		conn = &bench.Client{Diagnose: true, Access: r.cfg.Access}
		err := conn.Dial(server, r.cfg.ReplyTimeout)
		if err == nil {
			return conn, nil
		}
		failed = errors.Join(failed, err)
	}
	return nil, failed
}

func (b *batcher) add(record []byte) (err error) {
	if len(b.records) == batchOps || b.bytes+len(record) > batchBytes {
		err = b.flush()
	}
	b.records, b.bytes = append(b.records, record), b.bytes+len(record)
	return err
}

// flush sends the collected operations. If the multi fails, it sends them one by one to find the cause.
func (b *batcher) flush() error {
	records := b.records
	b.records, b.bytes = nil, 0
	b.r.replies += int64(len(records))
	b.r.showProgress()
	if len(records) > 1 {
		code, reply, err := b.conn.Call(wire.OpMulti, b.r.cfg.ReplyTimeout, func(out []byte) []byte {
			for _, record := range records {
				out = append(wire.AppendMultiHeader(out, b.op.Code(), false), record...)
			}
			return wire.AppendMultiHeader(out, -1, true)
		})
		if err != nil || code == wire.CodeOK && len(reply) >= 4 && int32(be.Uint32(reply)) != -1 {
			return err
		}
	}
	for _, record := range records {
		if _, err := b.call(record); err != nil {
			return err
		}
	}
	return nil
}

// call sends one operation, whose record starts with a path.
func (b *batcher) call(record []byte) (code int32, err error) {
	code, _, err = b.conn.Call(b.op, b.r.cfg.ReplyTimeout, func(out []byte) []byte { return append(out, record...) })
	if err == nil && code != wire.CodeOK && !slices.Contains(b.tolerated, code) {
		err = errors.New(wire.CodeName(code))
	}
	if err != nil {
		const defaultMaxBuffer = 0xfffff
		if len(record) > defaultMaxBuffer {
			err = fmt.Errorf("%w; the request has %d bytes, so check the server's jute.maxbuffer", err, len(record))
		}
		return code, fmt.Errorf("%s %s: %w", b.op, record[4:4+be.Uint32(record)], err)
	}
	return code, nil
}

func createRecord(path string, id uint32, size int, acl []byte) []byte {
	b, _ := appendValue(wire.AppendString(nil, path), id, 0, size)
	return be.AppendUint32(append(b, acl...), uint32(wire.Persistent))
}

// setUp creates the run's root and its tree.
func (r *runner) setUp(ctx context.Context) error {
	r.startStage("creating nodes", 0)
	conn, err := r.dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	single := &batcher{r: r, conn: conn, op: wire.OpCreate, tolerated: []int32{wire.CodeNoNode, wire.CodeNodeExists}}
	if err := r.createRoot(single); err != nil {
		return err
	}
	b := &batcher{r: r, conn: conn, op: wire.OpCreate}
	for _, t := range r.trees {
		for _, upper := range t.upper {
			if err := cmp.Or(b.add(createRecord(upper, 0, 0, t.acl)), ctx.Err()); err != nil {
				return err
			}
		}
		nodes := t.leaves
		if len(t.fanout) > 0 {
			nodes = slices.Concat(t.parents, t.leaves)
		}
		for _, n := range nodes {
			size := 0
			if n.dir == nil || n.dir.initial == 0 {
				size = t.size.draw(r.random)
			}
			if err := cmp.Or(b.add(createRecord(n.path, n.id, size, t.acl)), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return b.flush()
}

// createRoot creates the run's root and its missing ancestors, and records them in r.created. A concurrent run may create or remove an
// ancestor at any time.
func (r *runner) createRoot(b *batcher) error {
	const maxAttempts = 1000
	missing := []string{r.root}
	for range maxAttempts {
		next := missing[len(missing)-1]
		code, err := b.call(createRecord(next, 0, 0, wire.OpenACL))
		switch {
		case err != nil:
			return fmt.Errorf("%w; --root selects another parent node", err)
		case code == wire.CodeNoNode:
			missing = append(missing, path.Dir(next))
			continue
		case code == wire.CodeOK:
			r.created = append(r.created, next)
		case next == r.root:
			return fmt.Errorf("create %s: the node already exists", next)
		}
		if missing = missing[:len(missing)-1]; len(missing) == 0 {
			return nil
		}
	}
	return fmt.Errorf("create %s: its parent is still missing after %d attempts", r.root, maxAttempts)
}

// cleanUp removes the nodes that the run created. It reports whether the run's root remains because it contains other nodes.
func (r *runner) cleanUp(context.Context) (remains bool, err error) {
	if len(r.created) == 0 {
		return false, nil
	}
	r.startStage("removing nodes", 0)
	conn, err := r.dial()
	// A server that limits connections may not have noticed yet that the run's connections are closed.
	for attempt := 0; err != nil && attempt < 3; attempt++ {
		time.Sleep(200 * time.Millisecond)
		conn, err = r.dial()
	}
	if err != nil {
		return false, err
	}
	defer conn.Close()
	b := &batcher{r: r, conn: conn, op: wire.OpDelete, tolerated: []int32{wire.CodeNoNode, codeNotEmpty}}
	// After an interruption, the first pass can miss nodes whose creates were still in flight.
	for pass := 0; pass < 2 && (pass == 0 || remains); pass++ {
		if err := conn.Sync(r.root, r.cfg.ReplyTimeout); err != nil {
			return false, err
		}
		for _, t := range r.trees {
			if err := b.removeTree(t); err != nil {
				return false, err
			}
		}
		for _, created := range slices.Backward(r.created) {
			code, err := b.call(deleteRecord(created))
			if err != nil {
				return false, err
			}
			if created == r.root {
				remains = code == codeNotEmpty
			}
		}
	}
	return remains, nil
}

func deleteRecord(path string) []byte {
	return be.AppendUint32(wire.AppendString(nil, path), anyVersion)
}

// removeTree deletes the generated nodes of a subtree, from the bottom up.
func (b *batcher) removeTree(t *tree) error {
	for _, parent := range t.parents {
		code, reply, err := b.conn.Call(wire.OpChildren, b.r.cfg.ReplyTimeout, func(out []byte) []byte {
			return append(wire.AppendString(out, parent.path), 0)
		})
		var names []string
		if err == nil && code == wire.CodeOK {
			names, err = wire.ParseNames(reply)
		}
		if err != nil {
			return fmt.Errorf("list %s: %w", parent.path, err)
		}
		for _, name := range names {
			if origin, number, ok := t.parseName([]byte(name)); ok && b.r.generated(parent, origin, number) {
				if err := b.add(deleteRecord(parent.path + "/" + name)); err != nil {
					return err
				}
			}
		}
		if code != wire.CodeNoNode {
			if err := b.add(deleteRecord(parent.path)); err != nil {
				return err
			}
		}
	}
	for _, upper := range slices.Backward(t.upper) {
		if err := b.add(deleteRecord(upper)); err != nil {
			return err
		}
	}
	return b.flush()
}

// generated reports whether the run can have created the child of parent with the given origin and number.
func (r *runner) generated(parent *node, origin byte, number uint64) bool {
	switch origin {
	case originSetup:
		return number < uint64(parent.dir.initial)
	case originCreate:
		return number <= uint64(r.serial) && parent.dir.creates > 0
	}
	return parent.dir.creates > 0
}
