package zab

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/messages"
)

// A scenario file states one rule and demonstrates it. Each block has one command per line, then "----", then the combined output of
// those commands. Bare numbers are server ids, and a zxid is written as EPOCH.COUNTER. The flag -rewrite regenerates the output.

// commands maps the name of each command to its implementation. S is the state of one scenario file.
type commands[S any] map[string]func(*S, *step)

// runScenarios runs every file in dir. If after is not nil, it is called after each command. A panic is part of the output.
func runScenarios[S any](t *testing.T, dir string, known commands[S], after func(*S, *step)) {
	datadriven.Walk(t, dir, func(t *testing.T, path string) {
		var state S
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			run := func(name string, args []datadriven.CmdArg) {
				if known[name] == nil {
					d.Fatalf(t, "unknown command %s", name)
				}
				s := &step{t: t, pos: d.Pos, args: args, out: &out}
				defer func() {
					if p := recover(); p != nil {
						s.printf("panic: %v", p)
					}
				}()
				known[name](&state, s)
				if after != nil {
					after(&state, s)
				}
				if len(s.args) > 0 {
					d.Fatalf(t, "%s: unexpected arguments %v", name, s.args)
				}
			}
			run(d.Cmd, d.CmdArgs)
			for line := range strings.Lines(d.Input) {
				name, args, err := datadriven.ParseLine(strings.TrimSpace(line))
				if err != nil {
					d.Fatalf(t, "%v", err)
				}
				run(name, args)
			}
			if out.Len() == 0 {
				return "(nothing)\n"
			}
			return out.String()
		})
	})
}

// step is one command. Reading an argument consumes it, so that a misspelled argument fails the test.
type step struct {
	t    testing.TB
	pos  string
	args []datadriven.CmdArg
	out  *strings.Builder
}

// printf adds a line to the output, and wraps it if it is too long.
func (s *step) printf(format string, args ...any) {
	const width = 130
	line := fmt.Sprintf(format, args...)
	for len(line) > width {
		end := strings.LastIndexByte(line[:width], ' ')
		fmt.Fprintln(s.out, line[:end])
		line = "   " + line[end:]
	}
	fmt.Fprintln(s.out, line)
}

// refused prints err if it is not nil, and reports whether it did.
func (s *step) refused(err error) bool {
	if err != nil {
		s.printf("error: %v", err)
	}
	return err != nil
}

func (s *step) must(err error) {
	if err != nil {
		s.t.Fatalf("%s: %v", s.pos, err)
	}
}

func (s *step) has(key string) bool {
	return slices.ContainsFunc(s.args, func(a datadriven.CmdArg) bool { return a.Key == key })
}

// list returns the values of key=(a,b), or nil if the argument is absent.
func (s *step) list(key string) []string {
	for i, a := range s.args {
		if a.Key == key {
			s.args = slices.Delete(slices.Clone(s.args), i, i+1)
			return a.Vals
		}
	}
	return nil
}

func (s *step) flag(key string) bool {
	set := s.has(key)
	s.list(key)
	return set
}

func (s *step) text(key string) string { return strings.Join(s.list(key), ",") }

func (s *step) number(key string, otherwise int64) int64 {
	if !s.has(key) {
		return otherwise
	}
	return s.parseNumber(s.text(key))
}

func (s *step) epoch(key string, otherwise uint32) uint32 {
	return uint32(s.number(key, int64(otherwise)))
}

func (s *step) zxid(key string, otherwise messages.Zxid) messages.Zxid {
	if !s.has(key) {
		return otherwise
	}
	return s.parseZxid(s.text(key))
}

func (s *step) zxids(key string) (zxids []messages.Zxid) {
	for _, text := range s.list(key) {
		zxids = append(zxids, s.parseZxid(text))
	}
	return zxids
}

func (s *step) ids(key string) (ids []messages.ServerID) {
	for _, text := range s.list(key) {
		ids = append(ids, messages.ServerID(s.parseNumber(text)))
	}
	return ids
}

// servers returns the bare numbers among the arguments.
func (s *step) servers() (ids []messages.ServerID) {
	for _, a := range s.args {
		if id, err := strconv.ParseUint(a.Key, 10, 8); err == nil && s.flag(a.Key) {
			ids = append(ids, messages.ServerID(id))
		}
	}
	return ids
}

func (s *step) parseNumber(text string) int64 {
	n, err := strconv.ParseInt(text, 0, 64)
	s.must(err)
	return n
}

// restoreCounter is the counter of the zxid that a scenario writes as EPOCH.restore.
const restoreCounter = 0xffff_ffff

func (s *step) parseZxid(text string) messages.Zxid {
	epoch, counter, _ := strings.Cut(text, ".")
	if counter == "restore" {
		return messages.MakeZxid(uint32(s.parseNumber(epoch)), restoreCounter)
	}
	return messages.MakeZxid(uint32(s.parseNumber(epoch)), uint32(s.parseNumber(counter)))
}

func zxidText(z messages.Zxid) string {
	if z.Counter() == restoreCounter {
		return fmt.Sprintf("%d.restore", z.Epoch())
	}
	return fmt.Sprintf("%d.%d", z.Epoch(), z.Counter())
}

// listText formats each item, and encloses the list in brackets.
func listText[T any](items []T, format func(T) string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = format(item)
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

func proposalsText(items []messages.Proposal) string {
	return listText(items, func(p messages.Proposal) string {
		return zxidText(p.Header.Zxid) + when(p.Ticket != 0, " for request %d", p.Ticket)
	})
}

// when formats a text if the condition holds, and otherwise returns "".
func when(condition bool, format string, args ...any) string {
	if !condition {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// typeName returns the name of a message's type without its package.
func typeName(msg any) string {
	name := fmt.Sprintf("%T", msg)
	return name[strings.LastIndexByte(name, '.')+1:]
}
