package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// This example connects, creates a node with its parents, and reads it.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := client.Dial(ctx, "zk1,zk2,zk3", client.Options{Wait: true})
	if err != nil {
		log.Print(err)
		return
	}
	defer conn.Close()

	_, err = conn.CreateWith(ctx, "/app/color", []byte("blue"), client.CreateOptions{Parents: true})
	if err != nil && !errors.Is(err, client.ErrNodeExists) {
		log.Print(err)
		return
	}
	data, stat, err := conn.Get(ctx, "/app/color")
	if err != nil {
		log.Print(err)
		return
	}
	fmt.Printf("version %d: %s\n", stat.Version, data)
}

// This example prints a node's data now and after each change.
func ExampleConn_Watch() {
	ctx := context.Background()
	conn, err := client.Dial(ctx, "zk1,zk2,zk3", client.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()

	for change, err := range conn.Watch(ctx, "/app/color", client.WatchOptions{}) {
		if err != nil {
			log.Print(err)
			return
		}
		if change.Type == client.Disconnected {
			continue // Resync follows
		}
		switch data, _, err := conn.Get(ctx, "/app/color"); {
		case err == nil:
			fmt.Printf("the color is %s\n", data)
		case errors.Is(err, client.ErrNoNode):
			fmt.Println("no color is set")
		case !errors.Is(err, client.ErrSessionExpired): // Resync follows on the next session
			log.Print(err)
			return
		}
	}
}

// This example replaces one node with another atomically.
func ExampleConn_Multi() {
	ctx := context.Background()
	conn, err := client.Dial(ctx, "zk1,zk2,zk3", client.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()

	_, err = conn.Multi(ctx, client.DeleteOp("/pending/42", client.AnyVersion), client.CreateOp("/done/42", nil, client.CreateOptions{}))
	switch {
	case err == nil:
		fmt.Println("both operations were applied")
	case client.OutcomeOf(err) == client.OutcomeUnknown:
		fmt.Println("either both operations were applied or neither:", err)
	default:
		fmt.Println("nothing was changed:", err)
	}
}
