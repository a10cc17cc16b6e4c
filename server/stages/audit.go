package stages

import (
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
)

// AuditID is the ID of the stage that writes the audit log.
const AuditID = "audit"

// Audit is the stage that writes a line for each change that a client asks for, in ZooKeeper's format, before the client has
// its answer, on the server that answers.
func Audit() custom.Spec {
	return custom.Spec{
		ID: AuditID, Place: custom.BeforeReply, Policy: custom.PassOn,
		Help:   "Logs each change that a client requests, in ZooKeeper's audit log format. audit.enable=true also enables this stage.",
		Keys:   []custom.Key{auditFile("File to append to, which is reopened if it is moved away. If empty, the server's log is used.")},
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: custom.WriteOps()} },
		New: func(env *custom.Env) (custom.Stage, error) {
			a := &audit{auditLog: newAuditLog(env)}
			return a, a.open()
		},
	}
}

type audit struct {
	auditLog
	client auditClient // the client of the previous line in this batch
	fields []byte      // the start of that client's lines, up to the operation; empty before the first line of a batch
}

// auditClient identifies the values of the fields session, user and ip. A connection only gains identities, so their number suffices.
type auditClient struct {
	conn       messages.ConnID
	session    messages.SessionID
	identities int
}

// Handle implements actors.Stage.
func (a *audit) Handle(batch []custom.Item) []custom.Item {
	a.fields = a.fields[:0]
	for i := range batch {
		a.item(&batch[i])
	}
	a.flush()
	return batch
}

// item writes the lines of one reply. What goes with a session has its lines from AuditSessions, whoever has ended it.
func (a *audit) item(i *custom.Item) {
	op := i.Op()
	if !op.IsWrite() && op != messages.OpReconfig || op == messages.OpCloseSession {
		return
	}
	failed := i.Outcome() != messages.ErrOK || op == messages.OpMulti && i.Txn() == nil
	if failed && op == messages.OpMulti {
		a.line(i, "multiOperation", &custom.Change{}, failed) // none of its operations has happened: ZooKeeper names none
		return
	}
	if c, ok := simpleChange(i); ok {
		a.line(i, auditName(c.Op), &c, failed)
		return
	}
	changes := i.Changes()
	if op == messages.OpPut { // its transactions have more than it means
		changes = custom.RequestChanges(i)
	} else if i.Txn() != nil { // the paths as they became; what was asked says the kind of node
		asked := custom.RequestChanges(i)
		for k := range changes {
			if len(asked) == len(changes) {
				changes[k].Container, changes[k].Sequential = asked[k].Container, asked[k].Sequential
			}
		}
	}
	for _, c := range changes {
		if name := auditName(c.Op); name != "" {
			a.line(i, name, &c, failed)
		}
	}
	if op == messages.OpReconfig {
		a.line(i, "reconfig", &custom.Change{Path: messages.ConfigPath}, failed)
	}
}

// simpleChange returns the change of a successful create, delete or setData request. Unlike Item.Changes, it does not allocate.
func simpleChange(i *custom.Item) (c custom.Change, ok bool) {
	op := i.Op()
	if i.Txn() == nil || op == messages.OpPut || op == messages.OpReconfig {
		return c, false
	}
	switch t := i.Txn().Body.(type) {
	case *messages.SetDataTxn:
		return custom.Change{Op: messages.OpSetData, Path: t.Path}, true
	case *messages.DeleteTxn:
		return custom.Change{Op: messages.OpDelete, Path: t.Path}, true
	case *messages.CreateTxn:
		return custom.Change{
			Op: messages.OpCreate, Path: t.Path, Ephemeral: t.Owner.IsEphemeral(), Container: op == messages.OpCreateContainer,
			Sequential: t.Path != jute.PeekPath(i.Request().Body),
		}, true
	}
	return c, false
}

// auditName returns the name of a change in the audit log, or "" if the change is not logged.
func auditName(op messages.OpCode) string {
	switch op {
	case messages.OpCreate:
		return "create"
	case messages.OpDelete:
		return "delete"
	case messages.OpSetData:
		return "setData"
	case messages.OpSetACL:
		return "setAcl"
	}
	return ""
}

// line writes one line with those of the fields session, user, ip, operation, znode, znode_type, acl and result that apply.
func (a *audit) line(i *custom.Item, name string, c *custom.Change, failed bool) {
	if client := (auditClient{i.Conn(), i.Session(), len(i.Identities())}); client != a.client || len(a.fields) == 0 {
		a.client = client
		a.fields = appendAll(a.fields[:0], "session=", i.Session().String(), "\tuser=", users(i.Identities()), "\tip=", ip(i.Client()),
			"\toperation=")
	}
	b := append(append(a.begin(), a.fields...), name...)
	if c.Path != "" {
		b = append(append(b, "\tznode="...), text.Printable(c.Path)...)
	}
	if c.Op == messages.OpCreate {
		b = appendAll(b, "\tznode_type=", nodeType(c))
	}
	if c.Op == messages.OpSetACL {
		b = appendAll(b, "\tacl=", aclText(c.ACL))
	}
	a.end(b, failed)
}

func nodeType(c *custom.Change) string {
	switch {
	case c.Container:
		return "container"
	case c.Ephemeral && c.Sequential:
		return "ephemeral_sequential"
	case c.Ephemeral:
		return "ephemeral"
	case c.Sequential:
		return "persistent_sequential"
	}
	return "persistent"
}

// users names who the client has proved to be, as ZooKeeper does: its address, then what it has proved, without what is secret. That
// somebody is the super user as well is no name.
func users(ids []messages.Identity) string {
	var names []string
	for _, id := range ids {
		if name := auth.ReportedName(id); id.Scheme != messages.SchemeSuper && strings.TrimSpace(name) != "" {
			names = append(names, text.Printable(name))
		}
	}
	return strings.Join(names, ",")
}

func ip(client string) string {
	if n := strings.LastIndexByte(client, ':'); n >= 0 {
		client = client[:n]
	}
	return strings.Trim(client, "[]")
}

func aclText(list []messages.ACL) string {
	entries := make([]string, len(list))
	for k, e := range list {
		entries[k] = text.Printable(e.ID.Scheme + ":" + auth.ReportedName(e.ID) + ":" + e.Perms.String())
	}
	return strings.Join(entries, ",")
}
