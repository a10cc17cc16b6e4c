package main

import (
	"fmt"
	"os"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:], stage)) }

var stage = custom.Spec{
	ID:     "audit-file",
	Help:   "Appends a line to a file for each write.",
	Place:  custom.BeforeReply,
	Policy: custom.Refuse, // no write is acknowledged that isn't written down
	Keys:   []custom.Key{{Name: "file", Default: "audit.log", Help: "File to append to."}},
	Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: custom.WriteOps()} },
	New: func(env *custom.Env) (custom.Stage, error) {
		file, err := os.OpenFile(env.Settings.Text("file"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640)
		return &audit{env: env, file: file}, err
	},
}

type audit struct {
	env  *custom.Env
	file *os.File
}

// Handle writes what it is shown and hands it on. If the disk is full it panics: the policy holds the replies back then.
func (a *audit) Handle(batch []custom.Item) []custom.Item {
	now := time.UnixMilli(a.env.Clock.WallMs()).UTC().Format(time.RFC3339)
	for i := range batch {
		item := &batch[i]
		var paths []string
		for _, access := range item.Accesses() {
			paths = append(paths, access.Path)
		}
		_, err := fmt.Fprintf(a.file, "%s %v %s %q %v %q: %v\n", now, item.Session(), item.Client(), item.Principals(), item.Op(), paths,
			item.Outcome())
		if err != nil {
			panic(err)
		}
	}
	return batch
}

// Close is called when the pipeline ends.
func (a *audit) Close() { _ = a.file.Close() }
