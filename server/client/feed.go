package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// FeedOptions configures the operator call [Feed]. Only Servers is required.
type FeedOptions struct {
	Servers []string     // admin ports of the ensemble's servers: "[https://]host:port[/prefix]" each
	Path    string       // changes of it and of all below it; "": of everything
	After   Zxid         // of the last event that has been dealt with
	Resume  bool         // After counts; otherwise the feed begins with what is committed from now on
	Client  *http.Client // nil: one without a limit on time
	// Position hears how far the feed has come, also where nothing below the path has changed; may be nil.
	Position func(Zxid)
	// Timeline is the timeline of After, or nil if it is unknown. With it, Feed also detects that an ensemble which was started from a
	// backup has reused that zxid.
	Timeline *Zxid
}

// FeedEvent is one committed transaction that [Feed] reports, with its changes below the path.
type FeedEvent struct {
	Zxid    Zxid         `json:"-"`
	Time    int64        `json:"time"`    // the proposer's clock, milliseconds since 1970
	Session string       `json:"session"` // whose transaction it is
	Changes []FeedChange `json:"changes"`
	// Timeline identifies the branch of the history; every restore and recovery starts one. It is 0 for the initial timeline.
	Timeline Zxid `json:"-"`
}

// FeedChange is one node's change. Type is created, changed, deleted or acl.
type FeedChange struct {
	Type      string `json:"type"`
	Path      string `json:"path"`
	Data      []byte `json:"data"` // of created and changed
	Ephemeral bool   `json:"ephemeral"`
	Version   int32  `json:"version"`
}

// ErrFeedGone means that no server still has the changes after the zxid, so the caller of Feed must read the nodes again.
var ErrFeedGone = errors.New("the changes after that zxid are no longer available")

// errFeedRewound is final even if other servers are unreachable, as lost members are after a recovery.
var errFeedRewound = fmt.Errorf("%w", ErrFeedGone)

// feedPause is how long Feed waits when all servers have been tried in vain.
const feedPause = 100 * time.Millisecond

// Feed is an operator call that follows the change feed of the admin servers. It calls f with each event, once and in order, until f fails
// or ctx ends, and returns that error. If a connection is lost, it resumes on another server. Applications use [Conn.Watch].
func Feed(ctx context.Context, o FeedOptions, f func(*FeedEvent) error) error {
	if len(o.Servers) == 0 {
		return errors.New("no servers specified")
	}
	if o.Client == nil {
		o.Client = &http.Client{}
	}
	r := &feedReader{o: o, f: f}
	for n, gone := 0, 0; ; n++ {
		before := r.o.After
		err := r.follow(ctx, o.Servers[n%len(o.Servers)])
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case r.stopped != nil:
			return r.stopped
		case errors.Is(err, errFeedRewound):
			return err
		case errors.Is(err, ErrFeedGone):
			if gone++; gone == len(o.Servers) {
				return err
			}
		default:
			gone = 0
		}
		if r.o.After == before && (n+1)%len(o.Servers) == 0 {
			select {
			case <-time.After(feedPause):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

type feedReader struct {
	o       FeedOptions
	f       func(*FeedEvent) error
	stopped error // by f
}

// feedSilence is how long a server may say nothing before another one is tried: it tells how far it is every two seconds.
const feedSilence = 10 * time.Second

// follow reads one server's stream to its end.
func (r *feedReader) follow(ctx context.Context, server string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(feedSilence, cancel)
	defer silence.Stop()
	scheme, host, ok := strings.Cut(server, "://")
	if !ok {
		scheme, host = "http", server
	}
	query := url.Values{"path": {r.o.Path}, "timeline": {"any"}}
	if r.o.Resume && r.o.Timeline != nil {
		query.Set("timeline", r.o.Timeline.String())
	}
	host, prefix, _ := strings.Cut(host, "/")
	target := url.URL{Scheme: scheme, Host: host, Path: path.Join("/", prefix, "feed"), RawQuery: query.Encode()}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return err
	}
	if r.o.Resume {
		request.Header.Set("Last-Event-ID", r.o.After.String())
	}
	answer, err := r.o.Client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		if answer.StatusCode == http.StatusGone {
			gone := ErrFeedGone
			if answer.Header.Get("Troupe-Gap") == "rewound" {
				gone = errFeedRewound
			}
			return fmt.Errorf("%w: %s: %s", gone, server, strings.TrimSpace(string(text)))
		}
		return fmt.Errorf("%s: %s: %s", target.Redacted(), answer.Status, strings.TrimSpace(string(text)))
	}
	return r.read(bufio.NewReader(answer.Body), silence)
}

// read parses server-sent events until the stream ends.
func (r *feedReader) read(lines *bufio.Reader, silence *time.Timer) error {
	var id, timeline, data string
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return err // what was begun is not whole
		}
		silence.Reset(feedSilence)
		field, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), ":")
		switch value = strings.TrimPrefix(value, " "); field {
		case "id":
			id = value
		case "timeline":
			timeline = value
		case "data":
			data = value
		case "":
			if err := r.event(id, timeline, data); err != nil {
				return err
			}
			id, timeline, data = "", "", ""
		}
	}
}

// event deals with one event, or with the word on how far the feed has come.
func (r *feedReader) event(id, timelineID, data string) error {
	n, err := strconv.ParseUint(strings.TrimPrefix(id, "0x"), 16, 64)
	if err != nil {
		return fmt.Errorf("invalid event id %q: not a zxid", id)
	}
	zxid := messages.Zxid(n)
	n, err = strconv.ParseUint(strings.TrimPrefix(timelineID, "0x"), 16, 64)
	if err != nil {
		return fmt.Errorf("event %v: invalid timeline %q", zxid, timelineID)
	}
	timeline := messages.Zxid(n)
	if data != "" && (!r.o.Resume || zxid > r.o.After) {
		e := &FeedEvent{Zxid: zxid, Timeline: timeline}
		if err := json.Unmarshal([]byte(data), e); err != nil {
			return fmt.Errorf("event %v: %w", zxid, err)
		}
		if r.stopped = r.f(e); r.stopped != nil {
			return r.stopped
		}
	}
	if !r.o.Resume || zxid > r.o.After {
		r.o.After = zxid
		r.o.Resume = true
		r.o.Timeline = &timeline
		if r.o.Position != nil {
			r.o.Position(zxid)
		}
	}
	return nil
}
