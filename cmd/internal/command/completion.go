package command

import (
	_ "embed" // the script for bash
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

// bashScript is the completion script for bash. It replaces cobra's script, which evaluates the user's command line and needs the
// bash-completion package that many machines lack.
//
//go:embed completion.bash
var bashScript string

const completionLong = `Prints a shell script that completes commands, flags, contexts and node paths: troupe cli get /ser<Tab>.
Run the line for your shell once, then open a new terminal:

  bash   echo 'source <(troupe completion bash)' >> ~/.bashrc
  zsh    echo 'autoload -U compinit && compinit; source <(troupe completion zsh)' >> ~/.zshrc
  fish   echo 'troupe completion fish | source' >> ~/.config/fish/config.fish

Paths are fetched from the server that the command line selects. No paths are offered if the server does not respond
within a second or a password prompt would be needed.`

// addScripts replaces the help text and the bash script of cobra's built-in completion command.
func addScripts(root *cobra.Command) {
	for _, c := range root.Commands() {
		if c.Name() != "completion" {
			continue
		}
		c.Short, c.Long = "Generate a completion script for bash, zsh or fish", completionLong
		for _, script := range c.Commands() {
			script.Long = completionLong
			if script.Name() == "bash" {
				script.RunE = func(c *cobra.Command, _ []string) error {
					_, err := io.WriteString(c.OutOrStdout(), strings.ReplaceAll(bashScript, " troupe\n", " "+root.Name()+"\n"))
					return err
				}
			}
		}
	}
}

// plainName matches the names that need no quotes in a shell script.
var plainName = regexp.MustCompile(`^\w[\w.-]*$`)

// binaryName returns the file name under which this process was started, or "troupe" if a script could not use that name.
func binaryName() string {
	if name := filepath.Base(os.Args[0]); plainName.MatchString(name) {
		return name
	}
	return "troupe"
}
