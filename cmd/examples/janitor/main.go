package main

import (
	"context"
	"errors"
	"os"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/service"
)

func main() { os.Exit(cmd.Main(os.Args[1:], janitor)) }

var janitor = custom.Spec{
	ID: "janitor", Help: `Deletes the children of /jobs whose value is "done".`,
	Place: custom.Service, Roles: []custom.Role{custom.RoleLeader}, New: service.Run(run),
}

func run(ctx context.Context, env *custom.Env, conn *client.Conn) error {
	last, err := service.State(ctx, env, "last")
	if err != nil {
		return err
	}
	jobs := env.Gauge("jobs", "Children of /jobs.")
	for change, err := range conn.Watch(ctx, "/jobs", client.WatchOptions{Recursive: true}) {
		if err != nil {
			return err
		}
		names, _, err := conn.Children(ctx, "/jobs")
		if err != nil && !errors.Is(err, client.ErrNoNode) {
			return err // the server calls run again after a delay
		}
		jobs.Set(float64(len(names)))
		for _, name := range names {
			if path := "/jobs/" + name; change.Type == client.Resync || messages.HasPathPrefix(change.Path, path) {
				if err := clean(ctx, conn, path, last); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// clean deletes a finished job and records that, in one transaction.
func clean(ctx context.Context, conn *client.Conn, path, last string) error {
	value, stat, err := conn.Get(ctx, path)
	if err == nil && string(value) == "done" {
		_, err = conn.Multi(ctx, client.DeleteOp(path, stat.Version), client.SetOp(last, []byte(path), client.AnyVersion))
	}
	if errors.Is(err, client.ErrNoNode) || errors.Is(err, client.ErrBadVersion) || errors.Is(err, client.ErrNotEmpty) {
		return nil // the watch reports the job's next change
	}
	return err
}
