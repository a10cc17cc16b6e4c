package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

const (
	maxResults       = 2000                   // maximum number of results of one search
	findEvery        = 100 * time.Millisecond // results are batched for this long
	findWriteTimeout = 10 * time.Second       // total time that one search may wait for the page to accept its results
	// maxSearches is the number of concurrent searches. It leaves some of a connection's walks for the console's other requests.
	maxSearches = 8
	// maxPatternBytes limits the work for each byte of a name, which the server cannot interrupt; see messages.Find.FitsName.
	maxPatternBytes = 128
	// searchQueueTimeout is how long a search waits for its turn before it is refused.
	searchQueueTimeout = 10 * time.Second
)

// Found is a line of a search response that holds one matching node.
type Found struct {
	Path string `json:"path"`
	Child
	Hit *Hit `json:"hit,omitempty"` // set if the search was for text in values
}

// Hit is the matched text in a value, with some context on both sides.
type Hit struct {
	Before string `json:"before"`
	Text   string `json:"text"`
	After  string `json:"after"`
}

// Searched is a line of a search response that reports progress. The last such line has Done set.
type Searched struct {
	Seen   int      `json:"seen"`             // nodes examined so far
	Denied int      `json:"denied,omitempty"` // nodes that the user may not read
	Done   bool     `json:"done,omitempty"`
	More   bool     `json:"more,omitempty"` // the search stopped at the result limit
	Fail   *Failure `json:"failure,omitempty"`
}

// find streams JSON lines (application/x-ndjson) until it has searched the whole subtree or the page disconnects.
func (s *Service) find(w http.ResponseWriter, r *http.Request, slots chan struct{}) {
	f := &search{r: &Request{Call: s.env.NewCall(w, r), s: s}, w: w, control: http.NewResponseController(w), limit: maxResults}
	if err := f.run(r.Context(), slots); err != nil && !f.started {
		writeFailure(w, r, err)
	}
}

// search is a search in progress.
type search struct {
	r       *Request
	w       http.ResponseWriter
	control *http.ResponseController
	limit   int
	what    client.Find

	started bool // the response header has been sent
	lines   bytes.Buffer
	sent    time.Time
	kept    time.Time     // when the user's session was last used; an idle session is closed
	blocked time.Duration // total time spent sending
	found   int
	state   Searched
}

// errResultLimit stops the walk at the result limit.
var errResultLimit = errors.New("result limit reached")

func (f *search) run(ctx context.Context, slots chan struct{}) error {
	root, err := pathOf(f.r.Request)
	if err != nil {
		return err
	}
	q := f.r.URL.Query()
	words := subtree.QueryWords{
		Name: q.Get("name"), Value: q.Get("value"), Owner: q.Get("owner"),
		Least: q.Get("least"), Most: q.Get("most"), Newer: q.Get("newer"), Older: q.Get("older"),
	}
	if f.what, err = words.Find(time.Now()); err != nil {
		return feature.Fail(http.StatusBadRequest, err)
	}
	if f.what.HasPattern() && len(f.what.Name) > maxPatternBytes {
		err := fmt.Errorf("the pattern has %d bytes, and the maximum is %d: shorten it, or search for a part of the name without wildcards",
			len(f.what.Name), maxPatternBytes)
		return feature.Fail(http.StatusBadRequest, &subtree.QueryError{Field: "name", Err: err})
	}
	if text := q.Get("limit"); text != "" {
		if f.limit, err = strconv.Atoi(text); err != nil || f.limit < 1 || f.limit > maxResults {
			return badRequest("invalid limit %q: must be between 1 and %d", text, maxResults)
		}
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-time.After(searchQueueTimeout):
		return feature.Failf(http.StatusServiceUnavailable, "cannot search now: %d other searches are running; try again", maxSearches)
	case <-ctx.Done():
		return nil
	}
	c, err := f.r.Client()
	if err != nil {
		return err
	}
	f.kept = time.Now()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	err = c.Walk(ctx, root, client.WalkOptions{
		Find: f.what, Data: len(f.what.Value) > 0, Denied: func(string) { f.state.Denied++ },
		Progress: func(seen int) {
			if f.state.Seen = seen; f.send(false) != nil {
				stop()
			}
		},
	}, f.add)
	switch {
	case ctx.Err() != nil:
		return nil //nolint:nilerr // the page has disconnected
	case errors.Is(err, errResultLimit):
		f.state.More = true
	case err != nil && !f.started:
		return err
	case err != nil:
		f.state.Fail = failureOf(f.r.Request, err)
	}
	f.state.Done = true
	return f.send(true)
}

// add records a matching node.
func (f *search) add(n *client.Walked) error {
	if f.found++; f.found > f.limit {
		return errResultLimit
	}
	child := childOf(&client.Child{Name: messages.BaseName(n.Path), Stat: n.Stat, Owner: n.Owner})
	found := Found{Path: n.Path, Child: child, Hit: hitIn(n.Data, f.what.Value)}
	if err := json.NewEncoder(&f.lines).Encode(found); err != nil {
		return err
	}
	return f.send(false)
}

// send flushes the buffered results and the progress to the page. Unless the argument now is true, it flushes at most once per
// findEvery.
func (f *search) send(now bool) error {
	at := time.Now()
	if !now && at.Sub(f.sent) < findEvery {
		return nil
	}
	f.sent = at
	if at.Sub(f.kept) > sessionIdle/4 {
		f.kept = at
		if _, err := f.r.Client(); err != nil {
			return err
		}
	}
	if !f.started {
		f.started = true
		feature.SetContentType(f.w, "application/x-ndjson")
	}
	if err := json.NewEncoder(&f.lines).Encode(f.state); err != nil {
		return err
	}
	defer func() { f.blocked += time.Since(at) }()
	if err := f.control.SetWriteDeadline(at.Add(findWriteTimeout - f.blocked)); err != nil {
		return err
	}
	if _, err := f.lines.WriteTo(f.w); err != nil {
		return err
	}
	return f.control.Flush()
}

// The maximum sizes of the parts of a Hit, in bytes.
const (
	hitBefore = 30
	hitText   = 60
	hitAfter  = 60
)

// hitIn returns the first occurrence of text in value, or nil if there is none. The parts are cut at character boundaries.
func hitIn(value, text []byte) *Hit {
	at := bytes.Index(value, text)
	if len(text) == 0 || at < 0 {
		return nil
	}
	whole := func(i int) int {
		for i > 0 && i < len(value) && !utf8.RuneStart(value[i]) {
			i--
		}
		return i
	}
	end := at + len(text)
	return &Hit{
		Before: string(value[whole(max(0, at-hitBefore)):at]), Text: string(value[at:whole(min(end, at+hitText))]),
		After: string(value[end:whole(min(len(value), end+hitAfter))]),
	}
}
