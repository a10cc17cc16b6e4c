package words

import (
	"bytes"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
)

// A command is one operation that an operator can run on the server. It is independent of the front ends, four-letter words and HTTP:
// run returns a typed result, which they only format.
type command struct {
	Info
	run func(env *Environment, a url.Values) (commandResult, error)
}

// Info is what the front ends need to know before they run a command.
type Info struct {
	word  string   // the four-letter word, "" when there is none
	Names []string // over HTTP; the first one is the primary name, which answers carry
	Help  string   // one sentence for the list at /commands
	// While nothing is served these are answered all the same: idle over HTTP, idleWord as a four-letter word. As in ZooKeeper
	// ruok as a word tells that the process runs, and over HTTP that it serves.
	idle, idleWord bool

	Post    bool // asked with POST, not with GET
	Guarded bool // only for admins, also where all other commands are open to everybody
	Probe   bool // tells machines whether the process runs, and nothing else

	// Streams tells of a command whose answer isn't a JSON document. The HTTP port runs it.
	Streams bool

	off func(config.Admin) bool // whether the configuration has switched it off; nil: it can't
	// Changes tells of a command that changes something although it is asked with GET, as in ZooKeeper.
	Changes bool
}

// commandResult is what a command has found out. It is marshalled as a JSON object, whose fields are those that
// ZooKeeper's AdminServer gives. A result of a command with a four-letter word also has a text.
type commandResult any

// texter is a result that four-letter words can show. The text has its own line ends.
type texter interface {
	text(w *bytes.Buffer)
}

// commands is the registry: every command of both front ends.
var commands = []command{
	confCommand, consCommand, crstCommand, dirsCommand, dumpCommand, enviCommand, gtmkCommand,
	stmkCommand, hashCommand, icfgCommand, isroCommand, lsnpCommand, leadCommand, mntrCommand,
	obsrCommand, orstCommand, ruokCommand, srvrCommand, statCommand, srstCommand, syspCommand,
	votingCommand, wchcCommand, wchpCommand, wchsCommand, zabCommand, snapshotCommand, restoreCommand,
	moveLeaderCommand, stagesCommand, writesCommand, actorsCommand,
}

// byWord and byName find commands for the front ends.
var (
	byWord = indexCommands(func(i Info) []string {
		if i.word == "" {
			return nil
		}
		return []string{i.word}
	})
	byName = indexCommands(func(i Info) []string { return i.Names })
)

func indexCommands(keys func(Info) []string) map[string]command {
	index := map[string]command{}
	for _, c := range commands {
		for _, k := range keys(c.Info) {
			if _, twice := index[k]; twice {
				panic("duplicate command name: " + k)
			}
			index[k] = c
		}
	}
	return index
}

// List tells about all commands.
func List() []Info {
	list := make([]Info, len(commands))
	for i, c := range commands {
		list[i] = c.Info.clone()
	}
	return list
}

// Find tells about the command that a name over HTTP stands for.
func Find(name string) (Info, bool) {
	c, ok := byName[name]
	return c.Info.clone(), ok
}

// clone returns a copy that the caller can modify without changing the registry.
func (i Info) clone() Info {
	i.Names = slices.Clone(i.Names)
	return i
}

// Status is that of the command's answers over HTTP. As in ZooKeeper it is 200 whatever is wrong; only what a backup script could take
// for success has another one.
func (i Info) Status(c *config.Config) int {
	if i.off != nil && i.off(c.Admin) {
		return http.StatusServiceUnavailable
	}
	return http.StatusOK
}

// Words lists the words of all commands, sorted. Which of them are answered is a matter of the white list.
func Words() []string {
	return slices.Sorted(maps.Keys(byWord))
}

// runCommand is the way of both front ends to a command: while nothing is served, most have nothing to tell. idle says that
// this one has.
func runCommand(env *Environment, cmd command, idle bool, a url.Values) (commandResult, error) {
	if !idle && env.View() == nil {
		return nil, feature.ErrNotServing
	}
	return cmd.run(env, a)
}

// emptyResult is that of a command which only does something.
type emptyResult struct{}
