package replay

import "github.com/troupekeeper/troupe/messages"

// The types of entries.
const (
	Connect    = "connect"    // a session was opened or resumed
	Request    = "request"    // a request and its reply
	Event      = "event"      // a watch event
	Disconnect = "disconnect" // a connection was closed; the session may still be resumed
	Expired    = "expired"    // the server refused to resume a session
	Gap        = "gap"        // Count entries were dropped
	End        = "end"        // the recorder stopped normally
)

// Entry is one line of a recording. Times are microseconds since the recorder started.
type Entry struct {
	Type      string `json:"type"`
	At        int64  `json:"at_us"`
	Session   string `json:"session,omitempty"`
	TimeoutMS int32  `json:"timeout_ms,omitempty"`
	Resumed   bool   `json:"resumed,omitempty"`
	EventType int32  `json:"event,omitempty"`
	Answered  int64  `json:"answered_us,omitempty"` // 0 if the connection was closed before the reply
	Zxid      int64  `json:"zxid,omitempty"`
	Op
}

// Op is an operation and its result.
type Op struct {
	Name    string   `json:"op,omitempty"`
	Path    string   `json:"path,omitempty"`
	Size    int      `json:"size,omitempty"` // of the data that was sent
	Version int32    `json:"version,omitempty"`
	Mode    int32    `json:"mode,omitempty"` // create flags, watch mode or watcher type
	TTLMS   int64    `json:"ttl_ms,omitempty"`
	Watch   bool     `json:"watch,omitempty"`
	ACL     []ACL    `json:"acl,omitempty"`
	Watches *Watches `json:"watches,omitempty"`
	Ops     []Op     `json:"ops,omitempty"`

	// Code is the error code. For a multi it is the code of the operation that failed.
	Code     messages.ErrCode `json:"code,omitempty"`
	Created  string           `json:"created,omitempty"`
	Stat     *Stat            `json:"stat,omitempty"`
	Children []string         `json:"children,omitempty"`
	Count    int64            `json:"count,omitempty"`
}

// ACL is an ACL entry without its identity.
type ACL struct {
	Scheme string `json:"scheme"`
	Perms  int32  `json:"perms"`
}

// Watches are the paths of a setWatches request.
type Watches struct {
	Data       []string `json:"data,omitempty"`
	Exist      []string `json:"exist,omitempty"`
	Child      []string `json:"child,omitempty"`
	Persistent []string `json:"persistent,omitempty"`
	Recursive  []string `json:"recursive,omitempty"`
}

// Stat holds the fields of a node's stat that do not depend on the server's clock or history.
type Stat struct {
	Version    int32 `json:"version"`
	ACLVersion int32 `json:"acl_version,omitempty"`
	Size       int32 `json:"size"`
	Children   int32 `json:"children"`
	Ephemeral  bool  `json:"ephemeral,omitempty"`
}

var opCodes = func() map[string]messages.OpCode {
	codes := map[string]messages.OpCode{}
	for _, op := range messages.OpCodes() {
		if op != messages.OpCreateSession {
			codes[op.String()] = op
		}
	}
	return codes
}()

// OpCode returns the code of the operation, or 0 if its name is unknown.
func (o *Op) OpCode() messages.OpCode { return opCodes[o.Name] }

// Weight estimates the memory that the operation and its entry occupy, in bytes.
func (o *Op) Weight() int {
	n := 400 + len(o.Path) + len(o.Created) + 32*len(o.ACL)
	lists := [][]string{o.Children}
	if w := o.Watches; w != nil {
		lists = append(lists, w.Data, w.Exist, w.Child, w.Persistent, w.Recursive)
	}
	for _, list := range lists {
		for _, s := range list {
			n += 16 + len(s)
		}
	}
	for i := range o.Ops {
		n += o.Ops[i].Weight()
	}
	return n
}
