//go:build unix

package recipes_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/server/client/recipes"
)

// While one participant holds a mutex, no other can acquire it.
func ExampleMutex() {
	conn, stop := startServer() // in a program, use client.Dial
	defer stop()

	err := recipes.NewMutex(conn, "/locks/billing").Run(context.Background(), func(context.Context) error {
		fmt.Println("sending invoices") // the context ends before another client can get the lock

		_, err := recipes.NewMutex(conn, "/locks/billing").TryLock(context.Background()) // another participant
		fmt.Println("locked for others:", errors.Is(err, recipes.ErrLocked))
		return nil
	})
	if err != nil {
		fmt.Println(err)
	}
	// Output:
	// sending invoices
	// locked for others: true
}

// Any client can look up the winner of an election.
func ExampleElection() {
	conn, stop := startServer() // in a program, use client.Dial
	defer stop()
	ctx := context.Background()

	hold, err := recipes.NewElection(conn, "/scheduler", recipes.WithID("host-1")).Campaign(ctx)
	if err != nil {
		fmt.Println(err)
		return
	}
	leader, err := recipes.NewElection(conn, "/scheduler").Leader(ctx)
	fmt.Println(leader.ID, err)

	if err := hold.Release(ctx); err != nil {
		fmt.Println(err)
	}
	// Output: host-1 <nil>
}

// An item stays in the queue until its consumer acknowledges it. If the consumer fails first, another one receives the item.
func ExampleQueue() {
	conn, stop := startServer() // in a program, use client.Dial
	defer stop()
	ctx := context.Background()

	queue := recipes.NewQueue(conn, "/jobs")
	if err := queue.Put(ctx, []byte("resize image 7")); err != nil {
		fmt.Println(err)
		return
	}
	item, err := queue.Take(ctx)
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Printf("%s\n", item.Data)
	if err := item.Ack(ctx); err != nil {
		fmt.Println(err)
	}
	fmt.Println(queue.Len(ctx))
	// Output:
	// resize image 7
	// 0 <nil>
}

// A counter starts at zero, and is shared by all clients that use its path.
func ExampleCounter() {
	conn, stop := startServer() // in a program, use client.Dial
	defer stop()
	ctx := context.Background()

	orders := recipes.NewCounter(conn, "/orders")
	fmt.Println(orders.Add(ctx, 2))
	fmt.Println(orders.Add(ctx, 3))
	// Output:
	// 2 <nil>
	// 5 <nil>
}
