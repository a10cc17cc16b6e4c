package commands

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

func watchCommand() *Command {
	return &Command{
		Name: "watch", Usage: "[-R] path", Least: 1, Most: 1,
		About:   "prints a node's value, and its new value after each change, until Ctrl-C",
		Example: "watch -R /config",
		Options: []Option{{"R", "", "also print changes to all descendants"}},
		Run:     onValidPath(runWatch),
	}
}

func runWatch(ctx context.Context, env *Env, a Arguments) error {
	path, mode, kind := a.rest[0], messages.WatchPersistent, messages.WatcherPersistent
	if a.has("R") {
		mode, kind = messages.WatchPersistentRecursive, messages.WatcherPersistentRecursive
	}
	var events client.EventQueue
	defer env.Events(events.Push)()
	// Set the watch before the first read, so that no change is missed in between.
	if err := env.Client.AddWatch(ctx, path, mode); err != nil {
		return err
	}
	defer env.unwatch(path, kind)
	changes := env.List()
	if err := env.showChange(ctx, changes, client.Event{Path: path}); err != nil {
		return err
	}
	following, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-env.Client.Done():
			stop()
		case <-following.Done():
		}
	}()
	for {
		e, err := events.Next(following)
		if err == nil {
			err = env.showChange(following, changes, e)
		}
		switch {
		case ctx.Err() != nil:
			return nil // Ctrl-C is the normal way to stop
		case env.Client.Err() != nil:
			return fmt.Errorf("%w: %w", ErrNotConnected, env.Client.Err())
		case err != nil && !errors.Is(err, client.ErrConnectionLoss):
			return err
		}
	}
}

// unwatch removes the watch, because the session may outlive the command. Older servers support only the watcher type Any.
func (env *Env) unwatch(path string, kind messages.WatcherType) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := env.Client.RemoveWatches(ctx, path, kind, true); err != nil {
		_ = env.Client.RemoveWatches(ctx, path, messages.WatcherAny, true) // if this fails, the watch remains until the session ends
	}
}

// changeJSON is the state of a node after a change.
type changeJSON struct {
	Event string `json:"event,omitempty"`
	dataJSON
}

// Rows implements Tabular.
func (c changeJSON) Rows() any {
	r := struct {
		Event   string  `json:"event"`
		Version int32   `json:"version"`
		Path    string  `json:"path"`
		Data    *string `json:"data"`
	}{c.Event, -1, c.Path, c.Data}
	if c.Stat != nil {
		r.Version = c.Stat.DataVersion
	}
	if c.Base64 != "" {
		r.Data = &c.Base64
	}
	return r
}

// showChange prints one line with the state of the event's node. An event without a type stands for the initial read.
func (env *Env) showChange(ctx context.Context, changes *List, e client.Event) error {
	switch e.Type {
	case client.EventSession:
		if e.State.Connected() {
			env.warn("reconnected; changes during the disconnection were missed")
		}
		return nil
	case messages.EventNodeChildrenChanged, client.EventPersistentWatchRemoved:
		return nil
	}
	name := ""
	if e.Type != 0 {
		name = client.EventName(e.Type)
	}
	data, stat, err := env.Client.Get(ctx, e.Path)
	gone := errors.Is(err, messages.ErrNoNode)
	if err != nil && !gone {
		return err
	}
	at := time.Now().Format(time.TimeOnly)
	r := changeJSON{name, newDataJSON(e.Path, data, stat)}
	node := text.OneLine(e.Path)
	if gone {
		r.Stat = nil
		err = changes.Add(r, func() { env.printf("%s %s does not exist\n", at, node) })
	} else {
		err = changes.Add(r, func() {
			env.printf("%s %s version %d: %s\n", at, node, stat.Version, text.OneLine(formatData(data)))
		})
	}
	return errors.Join(err, changes.Flush(), env.Flush())
}
