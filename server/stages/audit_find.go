package stages

import (
	"bufio"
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
	ErrNoAudit    = errors.New("audit logging is disabled: set audit.enable=true to record future changes")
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
	f, err := os.Open(t.path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // nothing has been written yet
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read the audit log: %w", err)
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > maxAuditScan {
		if _, err := f.Seek(-maxAuditScan, io.SeekEnd); err != nil {
			return nil, fmt.Errorf("failed to read the audit log: %w", err)
		}
	}
	wanted := map[string]*AuditedSession{}
	for _, id := range sessions {
		wanted[id.String()] = nil
	}
	if err := findSessions(ctx, bufio.NewReaderSize(f, 64<<10), wanted); err != nil {
		return nil, fmt.Errorf("failed to read the audit log: %w", err)
	}
	var found []AuditedSession
	for _, s := range wanted {
		if s != nil {
			found = append(found, *s)
		}
	}
	slices.SortFunc(found, func(a, b AuditedSession) int { return bytes.Compare([]byte(a.Session), []byte(b.Session)) })
	return found, nil
}

// findSessions fills in the wanted sessions. The last line for each session wins, because a client may add identities over time.
func findSessions(ctx context.Context, in *bufio.Reader, wanted map[string]*AuditedSession) error {
	for n := 0; ; n++ {
		line, err := in.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if n%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if _, fields, ok := bytes.Cut(line, []byte(" audit: session=")); ok {
			id, fields, _ := bytes.Cut(fields, []byte("\tuser="))
			user, fields, _ := bytes.Cut(fields, []byte("\tip="))
			address, _, whole := bytes.Cut(fields, []byte("\t"))
			if _, asked := wanted[string(id)]; asked && whole {
				wanted[string(id)] = &AuditedSession{Session: string(id), User: string(user), Address: string(address)}
			}
		}
		for errors.Is(err, bufio.ErrBufferFull) { // skip the rest of a long line
			_, err = in.ReadSlice('\n')
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
	}
}
