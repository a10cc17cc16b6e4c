package stages

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
)

// auditLog is where the stages of the audit log write their lines: a file, or the server's log. Two of them may append to one
// file, as each batch of lines is a single write.
type auditLog struct {
	env    *custom.Env
	path   string
	file   *os.File
	buffer []byte // the lines of the current batch
	count  int64  // the number of those lines
	stamp  []byte // their timestamp and prefix
	lines  *engine.Counter
}

func newAuditLog(env *custom.Env) auditLog {
	return auditLog{env: env, path: env.Settings.Text(AuditFileKey), lines: env.Counter("lines")}
}

// AuditFileKey is the key that names the file of the audit log.
const AuditFileKey = "file"

func auditFile(help string) custom.Key {
	return custom.Key{Name: AuditFileKey, PerMember: true, Kind: custom.KeyText, Default: "", Help: help}
}

// auditLook is how often the audit log looks whether its file is still there.
const auditLook = time.Second

func (a *auditLog) open() error {
	if a.path == "" {
		return nil
	}
	f, err := os.OpenFile(a.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, auditMode)
	if err != nil {
		return fmt.Errorf("stage.%s.%s: %w", a.env.ID, AuditFileKey, err)
	}
	a.file = f
	a.env.After(auditLook, a.look)
	return nil
}

// look opens the file anew when a program that rotates logs has taken it away.
func (a *auditLog) look() []custom.Item {
	now, err := os.Stat(a.path)
	mine, mineErr := a.file.Stat()
	if err == nil && mineErr == nil && os.SameFile(now, mine) {
		a.env.After(auditLook, a.look)
		return nil
	}
	_ = a.file.Close()
	if err := a.open(); err != nil {
		panic(err) // the policy says what happens to changes that can't be written down
	}
	return nil
}

// Close implements actors.StageCloser.
func (a *auditLog) Close() {
	if a.file != nil {
		_ = a.file.Close()
	}
}

// begin returns the buffer with the start of a new line. The caller appends the fields and passes the result to `end`.
func (a *auditLog) begin() []byte {
	if a.file != nil && len(a.buffer) == 0 {
		a.stamp = appendStamp(a.stamp[:0], time.UnixMilli(a.env.Clock.WallMs()))
	}
	return append(a.buffer, a.stamp...)
}

// `end` completes the line that `begin` started.
func (a *auditLog) end(b []byte, failed bool) {
	a.buffer = append(append(append(b, "\tresult="...), outcome(failed)...), '\n')
	a.count++
}

// flush writes the lines of the batch. An instance that cannot write fails, and its policy applies.
func (a *auditLog) flush() {
	if a.count == 0 {
		return
	}
	lines := a.buffer
	a.lines.Add(a.count)
	a.buffer, a.count = a.buffer[:0], 0
	if a.file == nil {
		for line := range strings.Lines(string(lines)) {
			a.env.Log.Info().Msg(line[:len(line)-1])
		}
		return
	}
	if _, err := a.file.Write(lines); err != nil {
		panic(fmt.Errorf("failed to write the audit log: %w", err))
	}
}

func appendAll(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(b, text...)
	}
	return b
}
