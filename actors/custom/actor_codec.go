package custom

import (
	"cmp"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// itemTransform encodes or decodes the values of an item.
type itemTransform func(*Item) error

// apply rejects the item if the transform fails. The code is used unless the error wraps its own.
func (t itemTransform) apply(item *Item, code messages.ErrCode) {
	if err := t(item); err != nil {
		own, _ := errors.AsType[messages.ErrCode](err)
		item.Reject(cmp.Or(own, code), err.Error())
	}
}

func (c *Codec) concurrent() bool { return c.Concurrency > 1 }

// runIn makes a Spec run one direction of the codec: as a function, or as an actor with a child for each item. The wrapper limits the
// number of those children, and restores the order.
func (c *Codec) runIn(s *Spec, code messages.ErrCode, newTransform func(*Env) (itemTransform, error)) {
	s.New, s.Actor = nil, nil
	if !c.concurrent() {
		s.New = func(env *Env) (Stage, error) {
			transform, err := newTransform(env)
			return StageFunc(func(batch []Item) []Item {
				for i := range batch {
					transform.apply(&batch[i], code)
				}
				return batch
			}), err
		}
		return
	}
	s.Actor = func(env *Env) (actor.Actor, error) {
		transform, err := newTransform(env)
		work := func(ctx actor.Context) {
			if item, ok := ctx.Message().(Item); ok {
				defer ctx.Stop(ctx.Self())
				transform.apply(&item, code)
				env.Release(item)
			}
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if batch, ok := ctx.Message().(*Batch); ok {
				for _, item := range batch.Items {
					ctx.Send(ctx.Spawn(actor.PropsFromFunc(work)), item)
				}
			}
		}), err
	}
}
