package shell

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// lineMax is the longest line of a script, in bytes: data of a node's largest size fits.
const lineMax = 2 << 20

// continuesAfter lists zkCli's commands, whose failure its scripts may expect. It omits connect, because the following lines are meant
// for other servers than those of the session that may still be open.
var continuesAfter = []string{
	"addWatch", "addauth", "close", "config", "create", "delete", "deleteall", "delquota", "get", "getAcl", "getAllChildrenNumber",
	"getEphemerals", "listquota", "ls", "printwatches", "quit", "reconfig", "redo", "removewatches", "set", "setAcl", "setquota",
	"stat", "sync", "version", "whoami",
}

// Script carries out the commands of r and returns the exit code: 0, or 1 if one of them failed. Nothing is echoed. Errors name the line
// that the command begins in. The script continues only after a failure of one of continuesAfter, unless Options.Stop is set. A lost
// session ends it too, because the lines that follow may count on what it held.
func (s *Shell) Script(ctx context.Context, r io.Reader) int {
	if err := s.Connect(ctx, ""); err != nil {
		s.complain(err)
		return 1
	}
	defer s.Close()
	code := 0
	err := userfile.Source{Name: "-", Stdin: r}.Stream(ctx, func(text io.Reader) { code = s.runScript(ctx, text) })
	if err != nil {
		s.complain(err)
		return 1
	}
	return code
}

func (s *Shell) runScript(ctx context.Context, r io.Reader) int {
	code := 0
	lines := bufio.NewScanner(textfile.NewReader(r))
	lines.Buffer(make([]byte, 0, 4096), lineMax)
	lines.Split(scanLines)
	var c collector
	for !s.ended && ctx.Err() == nil && lines.Scan() {
		if lines.Err() != nil { // the read failed or was interrupted, so the line may be incomplete
			break
		}
		cmd, complete := c.add(lines.Text())
		if !complete || len(cmd.words) == 0 {
			continue
		}
		err := s.runCommand(ctx, cmd)
		if err == nil || errors.Is(err, errQuit) {
			continue
		}
		s.complainAt(scriptPlace(cmd.line), err)
		code = 1
		if s.opts.Stop || (s.client != nil && s.client.Err() != nil) {
			return code
		}
		last := s.log[len(s.log)-1] // after a redo, the repeated command
		if failed := s.find(last.words[0].Text); failed == nil || !slices.Contains(continuesAfter, failed.Name) {
			s.complainAt(scriptPlace(cmd.line), errors.New("the script stops here"))
			return code
		}
	}
	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		c.lines++
		err = fmt.Errorf("the line is longer than %d bytes; read a value of that size from a file: set /x -file FILE", lineMax)
	}
	if err == nil && !s.ended && ctx.Err() == nil {
		err = c.err()
	}
	if err != nil {
		s.complainAt(scriptPlace(c.lines-max(len(c.text)-1, 0)), err)
		return 1
	}
	if ctx.Err() != nil {
		return 1
	}
	return code
}

// scanLines is like bufio.ScanLines, but a CR without an LF also ends a line. That CR stays in the line, because it is data within quotes.
func scanLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if i := bytes.IndexAny(data, "\r\n"); i >= 0 && data[i] == '\r' && i+1 < len(data) && data[i+1] != '\n' {
		return i + 1, data[:i+1], nil
	}
	return bufio.ScanLines(data, atEOF)
}

// scriptPlace is put in front of the errors of a script, in the form that editors and other tools know.
func scriptPlace(line int) string { return fmt.Sprintf("stdin:%d: ", line) }
