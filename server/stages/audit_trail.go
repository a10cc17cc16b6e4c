package stages

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// AuditTrail writes the audit log entries that do not come from client requests: actions of the server itself, and changes that
// operators make over HTTP or with a four-letter word. It writes to the Audit stage's file, if one is configured. It is safe for
// concurrent use. A nil AuditTrail writes nothing.
type AuditTrail struct {
	path  string // if empty, the server's log is used
	log   zerolog.Logger
	clock engine.Clock

	mu      sync.Mutex
	started bool
}

// NewAuditTrail returns the AuditTrail for a server with the given stages, or nil if they do not include Audit.
func NewAuditTrail(active []custom.Active, log zerolog.Logger, clock engine.Clock) *AuditTrail {
	for _, a := range active {
		if a.ID == AuditID {
			return &AuditTrail{path: a.Settings.Text(AuditFileKey), log: log.With().Str("component", AuditID).Logger(), clock: clock}
		}
	}
	return nil
}

// Started writes an audit log entry when the server has started or failed to start. The entry's user is the account that runs the
// server.
func (t *AuditTrail) Started(failed bool) {
	if t == nil {
		return
	}
	t.mu.Lock()
	t.started = !failed
	t.mu.Unlock()
	t.server("serverStart", outcome(failed))
}

// Stopping writes an audit log entry when a running server is asked to stop. The entry's result is "invoked", because the outcome
// cannot be written afterward.
func (t *AuditTrail) Stopping() {
	if t == nil {
		return
	}
	t.mu.Lock()
	started := t.started
	t.started = false
	t.mu.Unlock()
	if started {
		t.server("serverStop", "invoked")
	}
}

// Server writes an audit log entry for an operation that the server itself performed or attempted.
func (t *AuditTrail) Server(operation string, failed bool) {
	if t != nil {
		t.server(operation, outcome(failed))
	}
}

func (t *AuditTrail) server(operation, result string) {
	t.write(fmt.Sprintf("user=%s\toperation=%s\tresult=%s", text.Printable(serverUser()), operation, result))
}

func outcome(failed bool) string {
	if failed {
		return "failure"
	}
	return "success"
}

// Operator writes an audit log entry for an operation that was performed by, or denied to, a user without a client session.
func (t *AuditTrail) Operator(ids []messages.Identity, address, operation string, failed bool) {
	if t != nil {
		t.write(fmt.Sprintf("user=%s\tip=%s\toperation=%s\tresult=%s", users(ids), text.Printable(address), operation, outcome(failed)))
	}
}

// write reopens the file for each line, because lines are rare and the file may have been rotated in between.
func (t *AuditTrail) write(line string) {
	if t.path == "" {
		t.log.Info().Msg(line)
		return
	}
	b := appendAll(appendStamp(nil, time.UnixMilli(t.clock.WallMs())), line, "\n")
	t.mu.Lock()
	defer t.mu.Unlock()
	f, err := os.OpenFile(t.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, auditMode)
	if err == nil {
		_, err = f.Write(b)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		t.log.Error().Err(err).Msg("failed to write an audit log entry: " + strings.ReplaceAll(line, "\t", " "))
	}
}

// auditMode is the mode of the audit log file, which its group may read.
const auditMode = 0o640

// appendStamp appends the timestamp and prefix that start each line in the file. ZooKeeper's format has no time zone, so
// the time is local, as in ZooKeeper and as --at reads it.
func appendStamp(b []byte, local time.Time) []byte {
	return append(local.AppendFormat(b, "2006-01-02 15:04:05,000"), " INFO audit: "...)
}
