package shell

import (
	"context"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// terminalHelp follows the list of commands on a terminal.
const terminalHelp = `
create -p also creates the parents, and ls -l lists details. Reading commands accept * in a path: get /services/*/port
At the prompt, their output can be piped to a program: get /config | jq .limits
To run a program while holding a lock, use "troupe lock". For the manual, run "troupe help command-line".
`

func (s *Shell) helpCommand() *commands.Command {
	return &commands.Command{
		Name: "help", Usage: "[command]", Most: 1, Local: true,
		About:   "lists all commands, or shows the usage of one",
		Example: "help create",
		Run: func(_ context.Context, env *commands.Env, a commands.Arguments) error {
			if name := a.Word(0); name != "" {
				cmd := s.find(name)
				if cmd == nil {
					return s.notFound(name)
				}
				return s.describe(env, cmd)
			}
			list := env.List()
			for _, c := range s.Commands() {
				if err := list.Add(newHelpJSON(c), func() { s.printf("\t%s\n", c.Line()) }); err != nil {
					return err
				}
			}
			if env.Output.ForPeople() {
				s.printf("Type help <command> for details.\n")
			}
			if env.Output.ForPeople() && env.Terminal {
				s.printf("%s", terminalHelp)
			}
			return list.End()
		},
	}
}

// Commands returns the shell's commands, sorted by name.
func (s *Shell) Commands() (all []*commands.Command) {
	for _, name := range s.names() {
		all = append(all, s.commands[name])
	}
	return all
}

// helpJSON is a command in the form for programs.
type helpJSON struct {
	Command string `json:"command"`
	Usage   string `json:"usage"`
	About   string `json:"about"`
	Example string `json:"example"`
}

func newHelpJSON(c *commands.Command) helpJSON { return helpJSON{c.Name, c.Line(), c.About, c.Example} }

func (s *Shell) describe(env *commands.Env, c *commands.Command) error {
	return env.Show(newHelpJSON(c), func() {
		s.printf("%s\n\n%s: %s.\n\n", c.Line(), c.Name, c.About)
		for _, o := range c.AllOptions() {
			s.printf("  %-18s %s\n", "-"+o.Name+suffix(o.Value), o.About)
		}
		s.printf("\nexample: %s\n", c.Example)
	})
}

func suffix(value string) string {
	if value == "" {
		return ""
	}
	return " " + value
}

func (s *Shell) versionCommand() *commands.Command {
	return &commands.Command{
		Name: "version", Local: true,
		About:   "prints the version of the CLI",
		Example: "version",
		Run: func(_ context.Context, env *commands.Env, _ commands.Arguments) error {
			return env.Show(map[string]string{"version": s.opts.Version}, func() { s.printf("Troupe CLI version: %s\n", s.opts.Version) })
		},
	}
}

var (
	// otherNames are names that some commands have besides their own.
	otherNames = map[string]string{"exit": "quit", "addAuth": "addauth"}
	// formerNames are verbs that zkCli has dropped or that users try by habit, with what does the work now.
	formerNames = map[string]string{
		"rm": "use delete for one node or deleteall for a subtree", "rmr": "use deleteall to delete a subtree",
		"ls2": "use ls -s to also print the Stat", "mkdir": "use create to create a node", "cat": "use get to print a node's data",
	}
)

// find is the command of that name, or nil.
func (s *Shell) find(name string) *commands.Command {
	if own, ok := otherNames[name]; ok {
		name = own
	}
	return s.commands[name]
}

// names lists the verbs in zkCli's order: capital letters count like small ones.
func (s *Shell) names() []string {
	return slices.Sorted(maps.Keys(s.commands))
}
