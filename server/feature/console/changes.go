package console

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	maxStreams      = 64                     // concurrent streams; each needs a session
	changesInterval = 200 * time.Millisecond // minimum time between two lines
	// changesRest is the ratio of a stream's idle time to its working time. It limits the cost of reading a long log.
	changesRest = 20
	changesIdle = 5 * time.Second // after this idle time, an empty line is sent as a heartbeat; see stallMs in web/lib/api.js
)

// ChangesLine is one line of the change stream. An empty line is a heartbeat.
type ChangesLine struct {
	Changes []history.Change `json:"changes,omitempty"` // oldest first
	LeftOut int              `json:"left_out,omitempty"`
	// Gap reports that changes are missing, because the server had no leader or was restarted.
	Gap bool `json:"gap,omitempty"`
	// Hidden counts changes to readable nodes that are omitted because the user may not list the children of an ancestor.
	Hidden int `json:"hidden,omitempty"`
}

// changes streams the changes to a subtree as JSON lines until the reader disconnects:
//
//	GET /console/api/changes?path=/app
//
// A watch in the user's own session selects the changes, so ACLs apply. The details of those changes are then read from the log.
func (s *Service) changes(w http.ResponseWriter, r *http.Request) {
	path, err := pathOf(r)
	var c *client.Client
	var seen *eventBuffer
	ctx, done := context.WithCancel(r.Context())
	defer done()
	defer context.AfterFunc(s.life, done)()
	if err == nil {
		select {
		case s.streams <- struct{}{}:
			defer func() { <-s.streams }()
			c, seen, err = s.watchBelow(ctx, path, access.CallerOf(r.Context()))
		default:
			err = feature.Fail(http.StatusServiceUnavailable, errors.New("too many change streams are open on this server: use another member"))
		}
	}
	if err != nil {
		writeFailure(w, r, err)
		return
	}
	defer func() {
		if s.life.Err() != nil {
			c.Abandon()
		} else {
			_ = c.Close() // on failure, the session expires after its timeout
		}
	}()
	s.streamChanges(ctx, s.env.NewCall(w, r), path, seen, c)
}

// watchBelow opens a session with a recursive watch on path. It receives events only for nodes that the user may read.
func (s *Service) watchBelow(ctx context.Context, path string, caller access.Caller) (*client.Client, *eventBuffer, error) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	seen := newEventBuffer()
	c, err := s.connect(ctx, caller, seen.event)
	if err != nil {
		return nil, nil, err
	}
	if err := c.AddWatch(ctx, path, messages.WatchPersistentRecursive); err != nil {
		c.Abandon()
		return nil, nil, err
	}
	return c, seen, nil
}

// streamChanges writes a line whenever there are new events. If the reader cannot keep up, events are dropped.
func (s *Service) streamChanges(ctx context.Context, call *feature.Call, path string, seen *eventBuffer, c *client.Client) {
	known := authorCache{}
	line := &ChangesLine{}
	ready := seen.ready // nil while the stream rests, when it sends only heartbeats
	var rested <-chan time.Time
	for c.Err() == nil {
		if line != nil && call.Send(line) != nil {
			return
		}
		select {
		case <-ready:
			began := time.Now()
			line = s.describe(ctx, path, seen.take(), known)
			rested = time.After(max(changesInterval, changesRest*time.Since(began)))
			ready = nil
		case <-rested:
			line = nil
			ready = seen.ready
		case <-time.After(changesIdle):
			line = &ChangesLine{}
		case <-ctx.Done():
			return
		}
	}
}

// describe returns the events of a burst that the caller may see below root, with their details from the log.
func (s *Service) describe(ctx context.Context, root string, b burst, known authorCache) *ChangesLine {
	line := &ChangesLine{LeftOut: b.left, Gap: b.gap}
	// The watch checks only the ACL of the changed node, whose name may be in a list that the user cannot read.
	visible := access.NewFilter(s.env.View(), s.env.Auth, access.CallerOf(ctx))
	events := slices.DeleteFunc(b.events, func(e client.Event) bool { return !visible.Below(root, e.Path) })
	if line.Hidden = len(b.events) - len(events); len(events) == 0 {
		return line
	}
	type change struct {
		zxid messages.Zxid
		path string
		what string
	}
	at := map[change]int{}
	var zxids []messages.Zxid
	now := s.env.Runtime.Clock.WallMs()
	for _, e := range events {
		one := history.Change{Zxid: e.Zxid, ZxidText: e.Zxid.String(), TimeMs: now, Path: e.Path, Change: eventChanges[e.Type]}
		at[change{e.Zxid, e.Path, one.Change}] = len(line.Changes)
		line.Changes = append(line.Changes, one)
		zxids = append(zxids, e.Zxid)
	}
	slices.Sort(zxids)
	// If a transaction can no longer be read, the change keeps only the information from its event.
	_ = s.tail.Lookup(ctx, history.Source{FS: s.env.FS, Store: s.env.Store}, slices.Compact(zxids), func(changes []history.Change) {
		// A multi can delete a node and create it again with another ACL. An event then does not prove which value the user may read.
		// The log also has only the stored form of a value that a custom stage replaces in replies.
		replaced := map[string]bool{}
		for _, c := range changes {
			if c.Change == history.Deleted {
				replaced[c.Path] = true
			}
			if i, ok := at[change{c.Zxid, c.Path, c.Change}]; ok {
				line.Changes[i] = c
			}
		}
		for _, c := range changes {
			if i, ok := at[change{c.Zxid, c.Path, c.Change}]; ok && (replaced[c.Path] || s.hidesValue(c.Path)) {
				line.Changes[i].Text, line.Changes[i].Cut, line.Changes[i].Bytes = "", false, 0
			}
		}
	})
	known.annotate(ctx, s, line.Changes)
	return line
}

// hidesValue reports whether a client of this server would not receive the stored value of a node.
func (s *Service) hidesValue(path string) bool {
	return custom.ReplacesValue(s.env.Stages, path) ||
		slices.ContainsFunc(extensions.RecordedCodecs(s.env), func(c custom.CodecRecord) bool { return messages.HasPathPrefix(path, c.Path) })
}
