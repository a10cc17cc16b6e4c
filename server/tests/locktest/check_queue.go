package locktest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// checkQueue describes the first violation of each of these properties:
//
//   - The deliveries of an item have the properties of the holds of a mutex.
//   - An item is not delivered after a successful Ack, and Ack fails after the operator has deleted the item.
//   - Only items that were put are delivered, and an item leaves the queue only through its own Ack or through the operator.
//   - Take returns ErrNoAuth only if a directory of the queue denies it.
func (h History) checkQueue() error {
	deliveries := h.deliveries()
	var holdErr, ackErr, putErr, lossErr, denialErr error
	for _, item := range slices.Sorted(maps.Keys(deliveries)) {
		holdErr = cmp.Or(holdErr, h.checkHolds(deliveries[item]))
		ackErr = cmp.Or(ackErr, h.checkAcks(deliveries[item]))
		if outcome, ok := h.puts[item]; !ok || outcome == Refused {
			putErr = cmp.Or(putErr, fmt.Errorf("%q was delivered but not put", item))
		}
	}
	for _, item := range slices.Sorted(maps.Keys(h.puts)) {
		_, deleted := h.deleted[item]
		consumed := slices.ContainsFunc(deliveries[item], func(d *Hold) bool { return d.Ack.Sent != 0 && (!d.Lost || d.Ack.Outcome == Accepted) })
		if h.puts[item] == Accepted && !deleted && !consumed && !slices.Contains(h.remaining, item) {
			lossErr = cmp.Or(lossErr, fmt.Errorf("%s was lost: no holder has acknowledged it, and the operator has not deleted it", item))
		}
	}
	for _, denial := range h.denials {
		if !slices.ContainsFunc(h.closures, denial.overlaps) {
			denialErr = cmp.Or(denialErr, fmt.Errorf("a consumer was denied at %v although the queue's directories were open", denial.To))
		}
	}
	return errors.Join(holdErr, ackErr, putErr, lossErr, denialErr)
}

// deliveries returns the holds of each item in the order in which they began. A consumer learns of a deletion after an unknown delay, so
// a hold whose nodes the operator may have deleted counts as never seen alive. Its token and its writes are still checked.
func (h History) deliveries() map[string][]*Hold {
	byItem := map[string][]*Hold{}
	for _, hold := range h.holdsOf(queue) {
		delivery, life := *hold, Interval{hold.Requested, hold.Alive}
		if life.overlaps(h.deleted[hold.Item]) || slices.ContainsFunc(h.unlocks, life.overlaps) {
			delivery.Alive = 0
		}
		byItem[hold.Item] = append(byItem[hold.Item], &delivery)
	}
	return byItem
}

func (h History) checkAcks(deliveries []*Hold) error {
	for _, acked := range deliveries {
		if acked.Ack.Outcome != Accepted {
			continue
		}
		deletion, deleted := h.deleted[acked.Item]
		if deleted && deletion.To < acked.Ack.Sent {
			return fmt.Errorf("an Ack succeeded after the operator had deleted the item: %v", acked)
		}
		if slices.Contains(h.remaining, acked.Item) || deleted && deletion.From > acked.Ack.Returned {
			return fmt.Errorf("an acknowledged item stayed in the queue: %v", acked)
		}
		if slices.ContainsFunc(h.unlocks, Interval{acked.Requested, acked.Ack.Returned}.overlaps) {
			continue // after a lost reply, Ack also succeeds if the next consumer has removed the item
		}
		for _, other := range deliveries {
			if other.Token > acked.Token {
				return fmt.Errorf("an acknowledged item was delivered again:\n\t%v\n\t%v", acked, other)
			}
		}
	}
	return nil
}

func (h History) queueCoverage() error {
	holds := h.holdsOf(queue)
	return errors.Join(h.redeliveryCoverage(),
		require(holds, "no item was acknowledged", func(d *Hold) bool { return d.Ack.Outcome == Accepted }),
		require(holds, "no item was deleted during its delivery", func(d *Hold) bool { return d.Lost && h.deleted[d.Item].To != 0 }),
	)
}

func (h History) redeliveryCoverage() error {
	deliveries := slices.Collect(maps.Values(h.deliveries()))
	return require(deliveries, "no item was lost to a fault, fenced and delivered again", func(all []*Hold) bool {
		return slices.ContainsFunc(all[:len(all)-1], func(d *Hold) bool { return d.Alive != 0 && d.Lost && d.has(Refused) })
	})
}
