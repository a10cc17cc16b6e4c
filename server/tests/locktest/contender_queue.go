package locktest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const (
	itemsPath     = "/queue"
	itemLocksPath = itemsPath + "-locks"
	quietPath     = "/quiet" // the producers rest while this node exists
	// endlessPrefix marks an item that a consumer keeps until its context ends, so that even a slow operator finds it held.
	endlessPrefix = "endless"

	// With these times, a consumer is idle about as often as it is busy.
	minItemWork    = 50 * time.Millisecond
	maxPutInterval = 500 * time.Millisecond
	maxBacklog     = 8
)

func (c Contender) produce() task {
	q, count := recipes.NewQueue(c.writer, itemsPath), 0
	return func(ctx context.Context, rng *rand.Rand) error {
		pause(ctx, between(rng, 0, maxPutInterval))
		if _, err := c.writer.Exists(ctx, quietPath); !errors.Is(err, client.ErrNoNode) {
			return err
		}
		if n, err := q.Len(ctx); err != nil && !errors.Is(err, client.ErrNoAuth) || n >= maxBacklog {
			return err
		}
		count++
		put := Put{Item: fmt.Sprintf("item%d.%d", c.ID, count), Outcome: Refused}
		err := q.Put(ctx, []byte(put.Item))
		if err == nil {
			put.Outcome = Accepted
		} else if errors.Is(err, recipes.ErrUnknownOutcome) {
			put.Outcome = Unknown
		}
		c.Report(Report{Put: put})
		return err
	}
}

// consume acknowledges most items, even those that it has lost, and releases the others.
func (c Contender) consume(q *recipes.Queue) task {
	return func(ctx context.Context, rng *rand.Rand) error {
		record := Hold{Lock: queue, Contender: c.ID, Requested: c.Now()}
		item, err := q.Take(ctx)
		if errors.Is(err, client.ErrNoAuth) {
			c.Report(Report{Denied: Interval{record.Requested, c.Now()}})
			pause(ctx, minItemWork)
			return nil
		}
		if err != nil {
			return err
		}
		record.Item = string(item.Data)
		c.use(ctx, item, &record, between(rng, minItemWork, 2*minItemWork))
		if rng.IntN(8) != 0 {
			record.Ack.Sent = c.Now()
			c.Report(Report{Hold: record})
			if item.Ack(ctx) == nil {
				record.Ack.Outcome = Accepted
			}
			record.Ack.Returned = c.Now()
		}
		return c.release(ctx, item, &record)
	}
}
