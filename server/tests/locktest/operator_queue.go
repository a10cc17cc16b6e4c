package locktest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/server/client"
)

const (
	itemPrefix = itemsPath + "/queue-"
	// firstItem is the last element of the path of the first item after a purge.
	firstItem = "/queue-0000000000"
	// itemHeader precedes the length and the data of an item in Curator's format, and itemTrailer follows them.
	itemHeader, itemTrailer = "\x00\x01\x00\x01\x01", "\x02"
)

func (r *Run) queueSteps() []step {
	return []step{
		{"delete an item", r.duringDelivery(func(ctx context.Context, held Hold) error { return r.deleteItem(ctx, held.Item) })},
		{"delete an item's lock", r.duringDelivery(r.redeliver(itemLocksPath + firstItem))},
		{"delete the consumers' nodes", r.duringDelivery(r.redeliver(itemLocksPath))},
		{"purge the queue", r.duringDelivery(func(ctx context.Context, _ Hold) error { return r.purge(ctx) })},
		{"corrupt an item", r.corruptItem},
		{"deny reading an item", r.hideItem},
		{"deny reading the queue", func(ctx context.Context) error { return r.closeQueue(ctx, itemsPath, client.PermRead) }},
		{"deny locking items", func(ctx context.Context) error { return r.closeQueue(ctx, itemLocksPath, client.PermCreate) }},
	}
}

// duringDelivery refills the queue, and requires an action to end the hold on the first item. A purge reuses the names of these items.
func (r *Run) duringDelivery(action func(context.Context, Hold) error) func(context.Context) error {
	return func(ctx context.Context) error {
		reports, items := r.cursor(), slices.Concat(r.newItems(endlessPrefix, 1), r.newItems("refill", r.Contenders))
		if err := r.refill(ctx, 0, items); err != nil {
			return err
		}
		held, err := reports.await(ctx, items[0]+" is delivered", func(h Hold) bool { return h.Item == items[0] })
		if err == nil {
			err = action(ctx, held)
		}
		if err == nil {
			_, err = reports.awaitEnd(ctx, held)
		}
		return errors.Join(err, r.deleteItem(ctx, items[0]))
	}
}

// redeliver returns an action that deletes consumers' nodes, and waits for the next delivery of the held item.
func (r *Run) redeliver(path string) func(context.Context, Hold) error {
	return func(ctx context.Context, held Hold) error {
		if err := r.unlock(ctx, path); err != nil {
			return err
		}
		reports := cursor{recorder: &r.recorder}
		_, err := reports.await(ctx, held.Item+" is delivered again", func(h Hold) bool { return h.Item == held.Item && h.Token > held.Token })
		return err
	}
}

// items returns the items in the queue by their paths. A corrupt item is "".
func (r *Run) items(ctx context.Context) (map[string]string, error) {
	names, _, err := r.conn.Children(ctx, itemsPath)
	items := map[string]string{}
	for _, name := range names {
		path := itemsPath + "/" + name
		data, _, err := r.conn.Get(ctx, path)
		if err != nil {
			return nil, err
		}
		items[path] = ""
		if from, to := len(itemHeader)+4, len(data)-len(itemTrailer); from < to {
			items[path] = string(data[from:to])
		}
	}
	return items, ignore(err, client.ErrNoNode)
}

// deleteItems deletes the matching items and applies further operations, in one transaction.
func (r *Run) deleteItems(ctx context.Context, match func(item string) bool, then ...client.Op) error {
	var deleted []string
	start := r.Now()
	err := r.transact(ctx, func(ctx context.Context) (ops []client.Op, err error) {
		items, err := r.items(ctx)
		deleted = nil
		for path, item := range items {
			if !match(item) {
				continue
			}
			below, err := r.planDeletion(ctx, path) // an item has a child during Ack
			if err != nil {
				return nil, err
			}
			if len(below) > 0 {
				deleted, ops = append(deleted, item), append(ops, below...)
			}
		}
		return append(ops, then...), err
	})
	if err != nil {
		return err
	}
	for _, item := range deleted {
		r.deleted[item] = Interval{start, r.Now()}
	}
	return nil
}

func (r *Run) deleteItem(ctx context.Context, item string) error {
	return r.withoutProducers(ctx, func(ctx context.Context) error {
		return r.deleteItems(ctx, func(other string) bool { return other == item })
	})
}

func (r *Run) unlock(ctx context.Context, path string) error {
	return r.withoutProducers(ctx, func(ctx context.Context) error {
		start := r.Now()
		err := r.replaceTree(ctx, path)
		r.unlocks = append(r.unlocks, Interval{start, r.Now()})
		return err
	})
}

// recreateQueue replaces the queue's directory with one that has the given nodes. Their sequence numbers start at 0 again.
func (r *Run) recreateQueue(ctx context.Context, denied client.Perm, nodes ...[]byte) error {
	ops := []client.Op{deleteOp(itemsPath), createOp(itemsPath, nil)}
	for _, data := range nodes {
		ops = append(ops, client.CreateOp(itemPrefix, data, client.CreateOptions{Mode: client.PersistentSequential, ACL: aclWithout(denied)}))
	}
	return r.withoutProducers(ctx, func(ctx context.Context) error { return r.deleteItems(ctx, func(string) bool { return true }, ops...) })
}

func (r *Run) newItems(prefix string, count int) (items []string) {
	for range count {
		r.serial++
		items = append(items, fmt.Sprint(prefix, r.serial))
	}
	return items
}

// refill is recreateQueue with valid items.
func (r *Run) refill(ctx context.Context, denied client.Perm, items []string) error {
	var nodes [][]byte
	for _, item := range items {
		header := binary.BigEndian.AppendUint32([]byte(itemHeader), uint32(len(item)))
		nodes = append(nodes, append(header, item+itemTrailer...))
	}
	outcome, err := Unknown, r.recreateQueue(ctx, denied, nodes...)
	if err == nil {
		outcome = Accepted
	}
	for _, item := range items {
		r.Report(Report{Put: Put{item, outcome}})
	}
	return err
}

// purge replaces all items, and sometimes also deletes the consumers' nodes.
func (r *Run) purge(ctx context.Context) error {
	if err := r.refill(ctx, 0, r.newItems("refill", r.Contenders)); err != nil || r.choices.IntN(2) == 0 {
		return err
	}
	return r.unlock(ctx, itemLocksPath)
}

// corruptItem requires the consumers to pass a corrupt item, and then to take a valid item with the same name.
func (r *Run) corruptItem(ctx context.Context) error {
	if err := r.recreateQueue(ctx, 0, []byte("junk")); err != nil {
		return err
	}
	return inTurn(ctx, r.awaitConsumers, r.purge, r.drain)
}

// hideItem requires the consumers to pass an unreadable item, and to take it after a repair that triggers no watch.
func (r *Run) hideItem(ctx context.Context) error {
	if err := r.refill(ctx, client.PermRead, r.newItems("hidden", 1)); err != nil {
		return err
	}
	if err := r.awaitConsumers(ctx); err != nil {
		return err
	}
	repair := func(ctx context.Context) error { return r.deny(ctx, itemsPath+firstItem, 0) }
	return r.withoutProducers(ctx, r.awaitBacklog(1), repair, r.awaitBacklog(0))
}

// closeQueue requires Take to report that a directory of the queue denies it.
func (r *Run) closeQueue(ctx context.Context, path string, denied client.Perm) error {
	start, reports := r.Now(), r.cursor()
	defer func() { r.closures = append(r.closures, Interval{start, r.Now()}) }()
	err := r.whileDenied(ctx, path, denied, func(ctx context.Context) error {
		_, err := reports.awaitReport(ctx, "Take returns ErrNoAuth", func(report Report) bool { return report.Denied.To != 0 })
		return err
	})
	if err != nil {
		return err
	}
	return r.awaitConsumers(ctx) // their servers have then applied the repair
}

func (r *Run) awaitConsumers(ctx context.Context) error { return r.awaitProgress(ctx, queue) }

func (r *Run) drain(ctx context.Context) error { return r.withoutProducers(ctx, r.awaitBacklog(0)) }

// withoutProducers stops the producers while it calls the functions. New items would hide a consumer that was not woken, and could make
// each attempt of a slow transaction fail.
func (r *Run) withoutProducers(ctx context.Context, during ...func(context.Context) error) error {
	if err := r.apply(ctx, createOp(quietPath, nil)); err != nil {
		return err
	}
	return errors.Join(inTurn(ctx, during...), r.apply(ctx, deleteOp(quietPath)))
}

func (r *Run) awaitBacklog(limit int) func(context.Context) error {
	return func(ctx context.Context) error {
		return retry(ctx, fmt.Sprintf("wait until the queue has at most %d items", limit), func(ctx context.Context) error {
			names, _, err := r.conn.Children(ctx, itemsPath)
			if len(names) > limit {
				return fmt.Errorf("%w: it has %v", errNotYet, names)
			}
			return err
		})
	}
}
