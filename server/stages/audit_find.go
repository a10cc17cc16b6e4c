package stages

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// AuditedSession identifies the user of a session, according to the audit log.
type AuditedSession struct {
	Session string `json:"session"` // in the audit log's format
	User    string `json:"user"`    // multiple users are separated by commas
	Address string `json:"address"` // without a port
}

// Errors returned by Sessions.
var (
	ErrNoAudit    = errors.New("audit logging is disabled: set audit.enable=true and stage.audit.file=FILE to record future changes")
	ErrNoAuditLog = errors.New("the audit log is written to the server's log: set stage.audit.file=FILE to write it to its own file")
)

// maxAuditScan is how many bytes Sessions reads from the end of the audit log.
const maxAuditScan = 256 << 20

// Sessions searches the audit log file for the users of the given sessions. Sessions that it does not find are omitted.
func (t *AuditTrail) Sessions(ctx context.Context, sessions []messages.SessionID) ([]AuditedSession, error) {
	switch {
	case t == nil:
		return nil, ErrNoAudit
	case t.path == "":
		return nil, ErrNoAuditLog
	}
	found, err := findSessions(ctx, t.path, sessions)
	if err != nil && !errors.Is(err, os.ErrNotExist) { // without a file, nothing has been written yet
		return nil, fmt.Errorf("failed to read the audit log: %w", err)
	}
	slices.SortFunc(found, func(a, b AuditedSession) int { return bytes.Compare([]byte(a.Session), []byte(b.Session)) })
	return found, nil
}

// findSessions searches backward until it has the last line of each session, because a client may add identities over time.
func findSessions(ctx context.Context, path string, sessions []messages.SessionID) (found []AuditedSession, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	const block, overlap = 1 << 20, 64 << 10 // the overlap completes the fields of a line that crosses the end of a block
	wanted, buffer := map[string]bool{}, make([]byte, block+overlap)
	for _, id := range sessions {
		wanted[id.String()] = true
	}
	size, err := f.Seek(0, io.SeekEnd)
	for end := size; err == nil && len(wanted) > 0 && end > max(size-maxAuditScan, 0); end -= block {
		var n int
		if n, err = f.ReadAt(buffer, max(end-block, 0)); err == nil || errors.Is(err, io.EOF) {
			err = ctx.Err()
		}
		for _, line := range slices.Backward(bytes.Split(buffer[:n], []byte("\n"))) {
			_, fields, _ := bytes.Cut(line, []byte(" audit: session="))
			id, fields, _ := bytes.Cut(fields, []byte("\tuser="))
			user, fields, _ := bytes.Cut(fields, []byte("\tip="))
			if address, _, whole := bytes.Cut(fields, []byte("\t")); whole && wanted[string(id)] {
				delete(wanted, string(id))
				found = append(found, AuditedSession{Session: string(id), User: string(user), Address: string(address)})
			}
		}
	}
	return found, err
}
