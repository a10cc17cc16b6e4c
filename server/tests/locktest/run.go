package locktest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// fencePath is the node that every transaction of the operator updates.
const fencePath = "/operator"

// errNotYet makes retry call its function again.
var errNotYet = errors.New("the expected state has not been reached")

// Config describes a Run.
type Config struct {
	Seed       uint64
	Contenders int                  // their ids start at 0
	Options    client.Options       // with all servers, and the session timeout of the contenders
	Now        func() time.Duration // the clock of the contenders
	Logf       func(format string, args ...any)
}

// Run collects the reports of the contenders, injects faults, and acts as the operator.
type Run struct {
	Config
	recorder
	journal

	rng     *rand.Rand // selects the steps
	choices *rand.Rand // is separate from rng, because the number of its uses depends on timing
	conn    *client.Conn
	serial  int // makes the operator's transactions and items unique
}

// NewRun connects the operator and creates the nodes that the contenders need.
func NewRun(ctx context.Context, config Config) (*Run, error) {
	r := &Run{Config: config, rng: rand.New(rand.NewPCG(config.Seed, 1)), choices: rand.New(rand.NewPCG(config.Seed, 2))}
	r.changed, r.deleted = make(chan struct{}), map[string]Interval{}
	options := config.Options
	options.Wait, options.Auth = true, []client.Auth{{Scheme: "digest", Auth: []byte("operator:test")}}
	err := retry(ctx, "connect the operator", func(ctx context.Context) (err error) {
		r.conn, err = client.Dial(ctx, "", options)
		return err
	})
	if err != nil {
		return nil, err
	}
	err = retry(ctx, "create the initial nodes", func(ctx context.Context) error {
		_, err := r.conn.Multi(ctx, createOp(fencePath, nil), createOp(writesPath, nil))
		return ignore(err, client.ErrNodeExists)
	})
	if err == nil {
		err = r.setValue(ctx)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// Close disconnects the operator.
func (r *Run) Close() { _ = r.conn.Close() }

// History returns the complete records together with the final state of the servers. The contenders must have stopped.
func (r *Run) History(ctx context.Context) (History, error) {
	const sequenceDigits = 10
	history := r.reported()
	history.journal, history.Applied = r.journal, map[string]int64{}
	if err := r.apply(ctx); err != nil { // unlike a sync, a write brings even ZooKeeper's leader up to date
		return history, err
	}
	err := retry(ctx, "read the final state", func(ctx context.Context) error {
		items, err := r.items(ctx)
		if err != nil {
			return err
		}
		history.remaining = slices.Collect(maps.Values(items))
		names, _, err := r.conn.Children(ctx, writesPath)
		for _, name := range names {
			split := max(len(name)-sequenceDigits, 0)
			if history.Applied[name[:split]], err = strconv.ParseInt(name[split:], 10, 64); err != nil {
				return fmt.Errorf("unexpected node %s: %w", name, err)
			}
		}
		return err
	})
	return history, err
}

// retry repeats f after faults and after conflicts with the contenders.
func retry(ctx context.Context, action string, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for {
		err := f(ctx)
		if err == nil {
			return nil
		}
		conflict := isAny(err, errNotYet, client.ErrNoNode, client.ErrNodeExists, client.ErrNotEmpty, client.ErrBadVersion)
		if pause(ctx, retryInterval); ctx.Err() != nil || !conflict && !causedByFault(err) {
			return fmt.Errorf("%s: %w", action, errors.Join(err, context.Cause(ctx)))
		}
	}
}

// transact applies exactly one of the transactions that plan returns: the last one. Each attempt first claims the fence, so that no
// earlier attempt can be applied afterward, and so that plan reads a current state.
func (r *Run) transact(ctx context.Context, plan func(context.Context) ([]client.Op, error)) error {
	r.serial++
	id := strconv.Itoa(r.serial)
	return retry(ctx, "apply a transaction of the operator", func(ctx context.Context) error {
		applied, stat, err := r.conn.Get(ctx, fencePath)
		if err != nil || string(applied) == id {
			return err
		}
		if stat, err = r.conn.Set(ctx, fencePath, nil, stat.Version); err != nil {
			return err
		}
		ops, err := plan(ctx)
		if err == nil {
			_, err = r.conn.Multi(ctx, append([]client.Op{client.SetOp(fencePath, []byte(id), stat.Version)}, ops...)...)
		}
		return err
	})
}

func (r *Run) apply(ctx context.Context, ops ...client.Op) error {
	return r.transact(ctx, func(context.Context) ([]client.Op, error) { return ops, nil })
}

// replaceTree deletes a subtree if it exists, and applies further operations in the same transaction.
func (r *Run) replaceTree(ctx context.Context, path string, then ...client.Op) error {
	return r.transact(ctx, func(ctx context.Context) ([]client.Op, error) {
		ops, err := r.planDeletion(ctx, path)
		return append(ops, then...), err
	})
}

func (r *Run) planDeletion(ctx context.Context, path string) (ops []client.Op, err error) {
	names, _, err := r.conn.Children(ctx, path)
	if err != nil {
		return nil, ignore(err, client.ErrNoNode)
	}
	for _, name := range names {
		below, err := r.planDeletion(ctx, path+"/"+name)
		if err != nil {
			return nil, err
		}
		ops = append(ops, below...)
	}
	return append(ops, deleteOp(path)), nil
}

// whileDenied takes permissions on a node away from the contenders while it calls the functions.
func (r *Run) whileDenied(ctx context.Context, path string, denied client.Perm, during ...func(context.Context) error) error {
	if err := r.deny(ctx, path, denied); err != nil {
		return err
	}
	return errors.Join(inTurn(ctx, during...), r.deny(ctx, path, 0))
}

// deny gives the contenders all permissions on a node except the given ones. A missing node is an error only if there are some.
func (r *Run) deny(ctx context.Context, path string, denied client.Perm) error {
	return retry(ctx, "change the ACL of "+path, func(ctx context.Context) error {
		session, err := r.conn.Session(ctx)
		if err != nil {
			return err
		}
		stat, err := session.Exists(ctx, path)
		if err == nil {
			_, err = session.SetACL(ctx, path, aclWithout(denied), stat.Aversion)
		}
		if denied == 0 {
			return ignore(err, client.ErrNoNode)
		}
		return err
	})
}

func aclWithout(denied client.Perm) []client.ACL {
	return []client.ACL{
		{Perms: client.PermAll, ID: client.Identity{Scheme: "auth"}},
		{Perms: client.PermAll &^ denied, ID: client.Identity{Scheme: "world", ID: "anyone"}},
	}
}

func createOp(path string, data []byte) client.Op {
	return client.CreateOp(path, data, client.CreateOptions{})
}

func deleteOp(path string) client.Op { return client.DeleteOp(path, client.AnyVersion) }

func ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}
