package extensions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/stages"
)

// The stream of the feed over HTTP.
const (
	feedIdle  = 2 * time.Second  // without a change the reader is told how far the feed has come
	feedWrite = 20 * time.Second // a reader that takes nothing for so long is left
	feedMost  = 256              // streams at once
)

// StartFeed adds the route of the change feed, unless feed is nil.
func StartFeed(feed *stages.Feed) feature.Parts {
	if feed == nil {
		return feature.Parts{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	route := feature.Route{Pattern: "/feed", Need: access.Admin, Data: true, Handler: feedHandler(ctx, feed)}
	return feature.Parts{Stop: cancel, Routes: []feature.Route{route}}
}

// feedHandler serves the changes below a path as server-sent events:
//
//	GET /feed?path=/app            from now on
//	GET /feed?path=/app&after=0x5  those behind a zxid; the header Last-Event-ID does the same and wins
//	GET /feed?after=0x5&timeline=0x0  only if the zxid is on that timeline; "any" checks nothing
//
// Each event has the zxid as its id, the name "change", and a JSON object. An id alone tells that nothing below the path has
// changed up to there. 410 Gone: the changes behind that zxid are not to be had from this server. All streams close when ctx is done.
// With the parameter timeline, each id is followed by the field "timeline".
func feedHandler(ctx context.Context, feed *stages.Feed) http.HandlerFunc {
	places := make(chan struct{}, feedMost)
	return func(w http.ResponseWriter, r *http.Request) {
		if !feature.AllowMethods(w, r, http.MethodGet) {
			return
		}
		select {
		case places <- struct{}{}:
			defer func() { <-places }()
		default:
			http.Error(w, fmt.Sprintf("too many open feed streams (limit %d)", feedMost), http.StatusServiceUnavailable)
			return
		}
		sub, err := subscribe(feed, r)
		switch {
		case errors.Is(err, stages.ErrFeedNotYet):
			feature.WriteError(w, feature.Fail(http.StatusServiceUnavailable, err), false)
			return
		case err != nil:
			feature.WriteError(w, feature.Fail(http.StatusBadRequest, err), false)
			return
		}
		// A reader may have closed its direction of the connection behind the request, which ends the request's context. Whether it
		// still reads is known by the writes, of which there is one each feedIdle.
		inner, done := context.WithCancel(context.WithoutCancel(r.Context()))
		defer done()
		defer context.AfterFunc(ctx, done)()
		defer access.AfterRevocation(r, done)()
		stream := &feedStream{w: w, control: http.NewResponseController(w), sub: sub, timelines: r.URL.Query().Has("timeline")}
		stream.run(inner)
	}
}

func subscribe(feed *stages.Feed, r *http.Request) (*stages.Subscription, error) {
	path, after := cmp.Or(r.URL.Query().Get("path"), messages.RootPath), stages.Now
	if text := cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get("after")); text != "" {
		n, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
		if err != nil {
			return nil, fmt.Errorf("after: invalid zxid %q: use hexadecimal, for example 0x100000005", text)
		}
		after = messages.Zxid(n)
	}
	sub, err := feed.Subscribe(path, after)
	if text := r.URL.Query().Get("timeline"); err == nil && text != "" && text != "any" {
		id, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
		if err != nil {
			return nil, fmt.Errorf("timeline: invalid id %q: use the timeline of the last event, such as 0x0, or \"any\"", text)
		}
		sub.OnTimeline(messages.Zxid(id))
	}
	return sub, err
}

// feedStream is one reader.
type feedStream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	sub     *stages.Subscription
	begun   bool

	timelines bool // the reader has requested the field "timeline"
}

// position returns the fields that let the reader resume after a zxid.
func (s *feedStream) position(zxid, timeline messages.Zxid) string {
	if s.timelines {
		return fmt.Sprintf("id: %v\ntimeline: %v\n", zxid, timeline)
	}
	return fmt.Sprintf("id: %v\n", zxid)
}

func (s *feedStream) run(ctx context.Context) {
	for {
		wait, cancel := context.WithTimeout(ctx, feedIdle)
		if !s.begun {
			cancel() // what there is already, or nothing: the head must not wait for a change
		}
		event, err := s.sub.Next(wait)
		cancel()
		switch {
		case errors.Is(err, stages.ErrFeedGone) && !s.begun:
			if errors.Is(err, stages.ErrFeedRewound) {
				s.w.Header().Set("Troupe-Gap", "rewound")
			}
			http.Error(s.w, err.Error(), http.StatusGone)
			return
		case ctx.Err() != nil, err != nil && wait.Err() == nil:
			return // the reader comes again with the last id, and hears then what is wrong
		}
		if s.write(event) != nil {
			return
		}
	}
}

// write sends an event, or the feed's position if the event is nil. It flushes only if no further event is ready.
func (s *feedStream) write(event *stages.Event) error {
	if err := s.control.SetWriteDeadline(time.Now().Add(feedWrite)); err != nil {
		return err
	}
	if !s.begun {
		s.begun = true
		feature.SetContentType(s.w, "text/event-stream")
		s.w.WriteHeader(http.StatusOK)
	}
	if event == nil {
		if _, err := fmt.Fprintf(s.w, "%s\n", s.position(s.sub.At(), s.sub.Timeline())); err != nil {
			return err
		}
		return s.control.Flush()
	}
	text, err := event.JSON()
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(s.w, "%sevent: change\ndata: %s\n\n", s.position(event.Zxid, event.Timeline), text); err != nil {
		return err
	}
	if s.sub.Buffered() > 0 {
		return nil
	}
	return s.control.Flush()
}
