package stages

import (
	"os"
	"os/user"
	"strconv"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// AuditSessionsID is the ID of the stage that writes what goes with sessions into the audit log.
const AuditSessionsID = "audit-sessions"

// AuditSessions is the stage that writes a line for each ephemeral node that goes with its session, whether a client has closed
// it or it has expired. It belongs to Audit and stands at another place: the end of a session is an act of the server, which
// often nobody is answered for. So, as in ZooKeeper, each server of an ensemble has these lines, once a node, when its own
// tree has lost the node; user is who runs the server, and there is no ip.
//
// A pipeline that is built anew goes on where the one before has been. What a server gets as a snapshot, or finds in its log when it
// starts, has no lines.
func AuditSessions() custom.Spec {
	return custom.Spec{
		ID: AuditSessionsID, Place: custom.AfterCommit, Policy: custom.PassOn,
		Help: "Writes audit log entries, on every server, for the ephemeral nodes that are deleted when a session closes or expires. This " +
			"stage runs whenever the `audit` stage is enabled.",
		Keys: []custom.Key{auditFile("File to append to. If empty, stage.audit.file is used, or the server's log if that is empty too.")},
		Filter: func(custom.Settings) custom.Filter {
			return custom.Filter{Ops: []messages.OpCode{messages.OpCloseSession}}
		},
		New: func(env *custom.Env) (custom.Stage, error) {
			a := &auditSessions{auditLog: newAuditLog(env), user: text.Printable(serverUser())}
			return a, a.open()
		},
	}
}

type auditSessions struct {
	auditLog
	user string
}

// Handle implements actors.Stage.
func (a *auditSessions) Handle(batch []custom.Item) []custom.Item {
	for i := range batch {
		if _, end := batch[i].Txn().Body.(*messages.CloseSessionTxn); !end {
			continue
		}
		for _, c := range batch[i].Changes() {
			a.end(appendAll(a.begin(), "session=", batch[i].Session().String(), "\tuser=", a.user,
				"\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=", text.Printable(c.Path)), false)
		}
	}
	a.flush()
	return batch
}

// serverUser is who this process runs as; where the system has no name for that, its number.
func serverUser() string {
	if u, err := user.Current(); err == nil && u.Username != "" {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}
