package clients

import (
	"cmp"
	"container/list"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

const (
	maxSessions = 10_000   // of each class
	maxBytes    = 14 << 20 // of all classes; the rest of 16 MB covers the error of the estimate
	// minClassBytes is the share that a class keeps however much the more important ones need.
	minClassBytes = 1 << 20
	recordBytes   = 200 // the record, its list element and its entry in the map
	maxPerKind    = 8   // events of one kind in a record
	maxPathBytes  = 4 << 10
	maxTextBytes  = 512 // also limits each path and user
	maxUsers      = 4
	maxOutages    = 500
	// outageGapMs is the longest interruption within one outage.
	outageGapMs = 150
)

// class decides which records are dropped first.
type class int

const (
	unproven class = iota // only known from refused attempts, which need no login
	routine               // closed by its client
	notable               // has a denial, or has lost a connection and is still open
	lost                  // ended by the server
	classes
)

// Record holds one member's events of a session.
type Record struct {
	Session   messages.SessionID `json:"session"`
	TimeoutMs int32              `json:"timeout_ms"`
	Dropped   int32              `json:"dropped"` // events that newer ones have displaced
	Events    []Event            `json:"events"`  // oldest first

	class class
	bytes int
}

// Find returns the last event of a kind, or nil.
func (r *Record) Find(kind engine.ClientEventKind) *Event {
	for i := len(r.Events) - 1; i >= 0; i-- {
		if r.Events[i].Kind == kind {
			return &r.Events[i]
		}
	}
	return nil
}

// add stores an event, and reports whether it is the first occurrence.
func (r *Record) add(e Event) (first bool) {
	if e.Kind == engine.SessionEnded && r.Find(e.Kind) != nil { // a session with many nodes ends in several transactions
		earlier := r.Find(e.Kind)
		earlier.Omitted += e.Omitted + int32(len(e.Paths))
		earlier.Reason = e.Reason
		return false
	}
	at := slices.IndexFunc(r.Events, func(earlier Event) bool { return e.repeats(&earlier) })
	if at >= 0 {
		e.Repeats, e.FirstMs = r.Events[at].Repeats+1, cmp.Or(r.Events[at].FirstMs, r.Events[at].AtMs)
		e.FromMs = r.Events[at].FromMs
		r.Events = append(slices.Delete(r.Events, at, at+1), e)
		return false
	}
	oldest, count := 0, 0
	for i, other := range slices.Backward(r.Events) {
		if other.Kind == e.Kind {
			oldest, count = i, count+1
		}
	}
	if count >= maxPerKind {
		r.Events = slices.Delete(r.Events, oldest, oldest+1)
		r.Dropped++
	}
	r.Events = append(r.Events, e)
	return true
}

func (r *Record) classify() {
	end := r.Find(engine.SessionEnded)
	switch {
	case end != nil && !end.has(messages.EndClosed):
		r.class = lost
	case r.Find(engine.ClientDenied) != nil:
		r.class = notable
	case end == nil && (r.Find(engine.ClientDisconnected) != nil || r.Find(engine.SessionCondemned) != nil):
		r.class = notable
	case end != nil:
		r.class = routine
	default:
		r.class = unproven
	}
	r.bytes = recordBytes + cap(r.Events)*int(unsafe.Sizeof(Event{}))
	for i := range r.Events {
		r.bytes += r.Events[i].size()
	}
}

// Journal holds the recent events of one member. The zero value is empty. It is safe for concurrent use.
type Journal struct {
	mu        sync.Mutex
	byID      map[messages.SessionID]*list.Element
	records   [classes]list.List // of *Record, the least recently changed first
	bytes     [classes]int
	total     int     // bytes
	forgotten int     // records that were dropped, other than routine ones
	outages   []Event // oldest first
}

// Add stores an event of a session, and reports whether it is the first occurrence. timeoutMs is 0 if it is unknown. Add copies the
// event's strings.
func (j *Journal) Add(id messages.SessionID, timeoutMs int32, e Event) (first bool) {
	e.Text = shorten(e.Text)
	e.Users, _ = keep(e.Users, maxUsers*maxTextBytes)
	e.Paths, e.Omitted = keep(e.Paths, maxPathBytes)
	j.mu.Lock()
	defer j.mu.Unlock()
	r := j.remove(id)
	if r == nil {
		r = &Record{Session: id}
	}
	if timeoutMs != 0 {
		r.TimeoutMs = timeoutMs
	}
	first = r.add(e)
	r.classify()
	if j.byID == nil {
		j.byID = map[messages.SessionID]*list.Element{}
	}
	j.byID[id] = j.records[r.class].PushBack(r)
	j.bytes[r.class] += r.bytes
	j.total += r.bytes
	for c := range classes {
		for j.records[c].Len() > maxSessions || (j.total > maxBytes && j.bytes[c] > minClassBytes) {
			j.remove(j.records[c].Front().Value.(*Record).Session)
			if c > routine {
				j.forgotten++
			}
		}
	}
	return first
}

func (j *Journal) remove(id messages.SessionID) *Record {
	element := j.byID[id]
	if element == nil {
		return nil
	}
	r := element.Value.(*Record)
	j.records[r.class].Remove(element)
	j.bytes[r.class] -= r.bytes
	j.total -= r.bytes
	delete(j.byID, id)
	return r
}

func shorten(s string) string {
	if len(s) > maxTextBytes {
		return s[:maxTextBytes] + "…"
	}
	return strings.Clone(s)
}

// keep copies the first strings of a list that fit into a number of bytes, and counts the others.
func keep(all []string, bytes int) (kept []string, omitted int32) {
	for _, s := range all {
		bytes -= min(len(s), maxTextBytes) + int(unsafe.Sizeof(s))
		if bytes < 0 {
			break
		}
		kept = append(kept, shorten(s))
	}
	return kept, int32(len(all) - len(kept))
}

// AddOutage stores a time in which the server was unable to serve. It extends an outage of the same kind that has only just ended.
func (j *Journal) AddOutage(e Event) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := max(len(j.outages)-4, 0); i < len(j.outages); i++ {
		if o := &j.outages[i]; o.Kind == e.Kind && e.SinceMs <= o.AtMs+outageGapMs && e.AtMs >= o.AtMs {
			o.AtMs = e.AtMs
			return
		}
	}
	if len(j.outages) == maxOutages {
		j.outages = slices.Delete(j.outages, 0, 1)
	}
	j.outages = append(j.outages, e)
}

// Knows reports whether a session has a record, and returns true for local if this member has served it or decided its end.
func (j *Journal) Knows(id messages.SessionID) (known, local bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	element := j.byID[id]
	if element == nil {
		return false, false
	}
	r := element.Value.(*Record)
	return true, r.Find(engine.ClientDisconnected) != nil || r.Find(engine.SessionCondemned) != nil
}

// Report is one member's evidence.
type Report struct {
	Member     messages.ServerID `json:"member"`
	StartedMs  int64             `json:"started_ms"` // the member has forgotten everything before this time
	Forgotten  int               `json:"forgotten"`
	Records    []Record          `json:"records"`
	Outages    []Event           `json:"outages"`
	SeesUnread bool              `json:"sees_unread,omitempty"` // always true; without it, a member of 0.7 doubts Event.Unread
}

// Report returns copies of the records of some sessions, and of all outages.
func (j *Journal) Report(ids []messages.SessionID) Report {
	j.mu.Lock()
	defer j.mu.Unlock()
	report := Report{Forgotten: j.forgotten, Outages: slices.Clone(j.outages), SeesUnread: true}
	for _, id := range ids {
		if element := j.byID[id]; element != nil {
			r := *element.Value.(*Record)
			r.Events = slices.Clone(r.Events)
			report.Records = append(report.Records, r)
		}
	}
	return report
}

// Search returns the sessions that have an event of a kind, and an event that matches a filter. It returns at most limit sessions of
// each class, the newest ones. A member that was away may have missed the end of its client's session, so with a filter, a disconnection
// counts as an end.
func (j *Journal) Search(kind engine.ClientEventKind, filter string, limit int) (ids []messages.SessionID) {
	matches := func(r *Record) bool { // locks for one record at a time, because actors wait for the lock
		j.mu.Lock()
		defer j.mu.Unlock()
		mayHaveEnded := kind == engine.SessionEnded && filter != "" && r.Find(engine.ClientDisconnected) != nil
		return (mayHaveEnded || r.Find(kind) != nil) && Matches(r.Events, kind, filter)
	}
	for c := range classes {
		left := limit
		for _, r := range j.newestFirst(c) {
			if left > 0 && matches(r) {
				ids, left = append(ids, r.Session), left-1
			}
		}
	}
	return ids
}

func (j *Journal) newestFirst(c class) (records []*Record) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for element := j.records[c].Back(); element != nil; element = element.Prev() {
		records = append(records, element.Value.(*Record))
	}
	return records
}

// Matches reports whether an event of the given kind, or a connection, matches a filter.
func Matches(events []Event, kind engine.ClientEventKind, filter string) bool {
	for i := range events {
		if e := &events[i]; (e.Kind == kind || e.isConnection()) && e.Matches(filter) {
			return true
		}
	}
	return false
}
