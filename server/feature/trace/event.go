package trace

import "github.com/troupekeeper/troupe/messages"

// Type is the kind of an Event. A reader should skip the kinds that it does not know.
type Type string

// The kinds of events.
const (
	Request Type = "request" // a request has been answered, or its connection has closed
	Waiting Type = "waiting" // a request has been unanswered for a second; it has no Result, and DurationUs is its age
	Missing Type = "missing" // a member's requests are not traced
	Resumed Type = "resumed" // they are traced again
	Dropped Type = "dropped" // a member has had more matching requests than the trace could take
	Idle    Type = "idle"    // the trace is running; this is the first event, and is repeated every second
	End     Type = "end"     // the requested duration is over
)

// Event is one line of a trace. It never contains a node's value or a secret.
type Event struct {
	Type   Type              `json:"type"`
	Time   int64             `json:"time"`            // Unix milliseconds; for a request, when its member read it
	Member messages.ServerID `json:"member"`          // 0 for a standalone server
	Text   string            `json:"text,omitempty"`  // describes the event; for a request, why its steps are incomplete
	Count  int               `json:"count,omitempty"` // the number of dropped requests

	// The remaining fields describe a request.
	Operation  string   `json:"operation,omitempty"`
	Path       string   `json:"path,omitempty"`        // it matches the filter; of a multi, the failed operation or else the first write
	OtherPaths int      `json:"other_paths,omitempty"` // the number of further paths, as in a multi
	PathHidden bool     `json:"path_hidden,omitempty"` // an ACL hides the path from the reader
	Result     string   `json:"result,omitempty"`      // "ok" or the error; for a multi or multiRead, that of the first failed operation
	DurationUs int64    `json:"duration_us"`           // from reading the request until its reply is ready for the socket
	Session    string   `json:"session,omitempty"`
	Users      []string `json:"users,omitempty"`   // such as sasl:ann
	Address    string   `json:"address,omitempty"` // without a port
	Zxid       string   `json:"zxid,omitempty"`    // of a successful write
	Steps      []Step   `json:"steps,omitempty"`   // in the order of their start
	Where      string   `json:"where,omitempty"`   // describes the position of a Waiting request
}

// Step is an actor's work on a message that contains the request, or the way of such a message to another member.
type Step struct {
	Member  messages.ServerID `json:"member"`
	Actor   string            `json:"actor"`          // "network" for the way to Member
	Peer    messages.ServerID `json:"peer,omitempty"` // the member from which the message came, or that the actor serves
	Message string            `json:"message"`
	// StartUs is when the work began, after the request was read. Before that, the request has waited for WaitUs since its previous step.
	StartUs int64 `json:"start_us"`
	WaitUs  int64 `json:"wait_us"`
	WorkUs  int64 `json:"work_us"` // for the whole message, which may contain other requests
}
