package commands

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

func findCommand() *Command {
	return &Command{
		Name: "find", Least: 1, Most: 1, Here: true,
		Usage:   "path [-name pattern] [-value text] [-type types] [-size n] [-mtime age] [-ephemeral] [-owner session] [-maxdepth n] [-print0]",
		About:   "searches a subtree and prints the paths of the nodes that match all options, as they are found",
		Example: "find /services -name 'host*' -mtime -1h",
		Options: []Option{
			{"name", "pattern", "the node's name matches this pattern; * matches any text, ? one character, [a-z] one character of a set"},
			{"value", "text", "the value contains this text"},
			{"type", "types", "persistent, ephemeral, container or ttl; separate several with commas"},
			{"size", "n", "value size in bytes, or with the unit k, M, G, KiB or MiB: +10k means larger than 10k, -1M smaller than 1M, 0 empty"},
			{"mtime", "age", "time since the last write, in days or with the unit s, m, h or d: -1h means less than an hour ago, +7d more than 7 " +
				"days ago"},
			{"ephemeral", "", "the same as -type ephemeral"},
			{"owner", "session", "ephemeral nodes of this session; write the ID as stat prints it: 0x1000a2b3c4d0001"},
			{"maxdepth", "n", "at most this many levels below the path; 0 is the node itself"},
			{"print0", "", "end each path with a NUL byte instead of a newline, for xargs -0"},
		},
		Run: eachMatch(runFind),
	}
}

// foundJSON is a node that matched the search.
type foundJSON struct {
	Path string    `json:"path"`
	Type string    `json:"type"`
	Stat *statJSON `json:"stat"`
}

// Rows implements Tabular.
func (f foundJSON) Rows() any {
	return struct {
		Type     string `json:"type"`
		Bytes    int32  `json:"bytes"`
		Children int32  `json:"children"`
		Version  int32  `json:"version"`
		MTime    int64  `json:"mtime"`
		Path     string `json:"path"`
	}{f.Type, f.Stat.DataLength, f.Stat.NumChildren, f.Stat.DataVersion, f.Stat.MTime, f.Path}
}

func runFind(ctx context.Context, env *Env, a Arguments) error {
	wanted, err := readSearch(a, time.Now())
	if err != nil {
		return err
	}
	c, root, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	list, found := env.List(), 0
	s := env.survey("nodes scanned", func() error { return errors.Join(list.Tick(), env.Flush()) })
	defer s.done()
	err = c.Walk(ctx, root, s.options(client.WalkOptions{Find: wanted.Find}), func(n *client.Walked) error {
		fits, err := wanted.matches(root, n)
		if err != nil || !fits {
			return err
		}
		found++
		if err := s.result(); err != nil {
			return err
		}
		return list.Add(foundJSON{n.Path, typeOf(n), newStatJSON(n.Stat)}, func() {
			if a.has("print0") {
				env.printf("%s\x00", n.Path)
			} else {
				env.printf("%s\n", text.OneLine(n.Path))
			}
		})
	})
	if end := list.End(); err == nil {
		err = end
	}
	return s.end(ctx, err, func() string { return fmt.Sprintf("%d found", found) })
}

// survey reports the progress of a command that visits many nodes, and the nodes that it could not read.
type survey struct {
	env      *Env
	progress *screen.Progress
	label    string // such as "nodes scanned"
	show     func() error
	shown    time.Time
	lost     error
	pending  bool // some results have not been flushed yet
	seen     int
	denied   deniedPaths
	muted    bool
}

// flushInterval is how often streamed results are flushed, unless the buffer fills up sooner.
const flushInterval = 200 * time.Millisecond

// survey starts tracking the progress of a walk. If the show callback is not nil, it is called periodically to flush the results so
// far.
func (env *Env) survey(label string, show func() error) *survey {
	return &survey{env: env, progress: screen.NewProgress(env.Progress), label: label, show: show}
}

// options returns o with callbacks that report to the survey.
func (s *survey) options(o client.WalkOptions) client.WalkOptions {
	o.Denied, o.Progress = s.deny, s.step
	return o
}

// result clears the progress line before the command prints a result. It returns an error if an earlier result could not be written.
func (s *survey) result() error {
	s.progress.Done()
	s.pending = true
	return s.lost
}

// mute stops progress output and warnings, so that only results reach the screen. The end method then reports any problems.
func (s *survey) mute() {
	s.progress.Done()
	s.progress, s.muted = screen.NewProgress(nil), true
}

// deny warns about a node that cannot be read. After maxDeniedShown warnings, further nodes are only counted, and the end method
// reports the count.
func (s *survey) deny(path string) {
	if s.denied.add(path); len(s.denied.paths) <= maxDeniedShown && !s.muted {
		s.progress.Done()
		s.env.warn(pathMessages[messages.ErrNoAuth] + path)
	}
}

func (s *survey) step(seen int) {
	s.seen = seen
	if now := time.Now(); s.pending && s.show != nil && now.Sub(s.shown) >= flushInterval {
		s.shown, s.pending = now, false
		if err := s.show(); err != nil {
			s.lost = fmt.Errorf("cannot write the results: %w", err)
		}
	}
	s.progress.Show("%d %s", seen, s.label)
}

func (s *survey) done() { s.progress.Done() }

// end returns the command's error: the walk's error, or else an error about the nodes that were skipped. If the walk was interrupted,
// the error includes the description of the partial results that the result callback returns.
func (s *survey) end(ctx context.Context, err error, result func() string) error {
	s.progress.Done()
	switch left := len(s.denied.paths) - maxDeniedShown; {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("Interrupted: %d %s, %s", s.seen, s.label, result())
	case err != nil:
		return err
	case s.muted:
		return s.denied.err()
	case left > 0:
		return fmt.Errorf("and %d more", left)
	case len(s.denied.paths) > 0:
		return Status(1)
	}
	return nil
}
