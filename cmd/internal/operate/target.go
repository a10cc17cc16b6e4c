package operate

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// targetKey is the annotation in which a command keeps its Target before a context or the environment fills in further flags.
const targetKey = "troupe-target"

// Target returns the flags of cmd that select the ensemble and log in to it, for use in a suggested follow-up command. Each flag is
// preceded by a space, and quoted for a POSIX shell. Passwords are omitted, so the follow-up command prompts for them. Target returns "" if
// no such flag is set.
func Target(cmd *cobra.Command) string {
	if target, kept := cmd.Annotations[targetKey]; kept {
		return target
	}
	var flags strings.Builder
	for _, name := range []string{"context", "server", "admin"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			flags.WriteString(repeat(f))
		}
	}
	return flags.String() + Login(cmd)
}

// Login is like Target, but returns only the flags for TLS and credentials.
func Login(cmd *cobra.Command) string {
	if shell := ShellOf(cmd.Context()); shell != nil {
		return shell.Login
	}
	var flags strings.Builder
	access := pflag.NewFlagSet("", pflag.ContinueOnError)
	connect.Add(access, nil)
	access.VisitAll(func(known *pflag.Flag) {
		if f := cmd.Flags().Lookup(known.Name); f != nil && f.Changed && f.Name != "context" {
			flags.WriteString(repeat(f))
		}
	})
	return flags.String()
}

func keepTarget(cmd *cobra.Command) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[targetKey] = Target(cmd)
}

// Suggest adds the Target of cmd to each command in text that connects to an ensemble. The text may come from a server, which cannot
// know how the caller connects. It is returned unchanged until cmd has resolved its connection settings.
func Suggest(cmd *cobra.Command, text string) string {
	return suggestion.ReplaceAllStringFunc(text, func(command string) string {
		if strings.HasPrefix(command, "by ") || strings.HasSuffix(command, " --help") { // not something to run on the ensemble
			return command
		}
		return command + cmd.Annotations[targetKey]
	})
}

// repeat formats a flag for another command line.
func repeat(f *pflag.Flag) string {
	value := f.Value.String()
	switch {
	case f.Name == "auth":
		// Only the user of a first digest credential is not secret. Without a prompt for its password, a lone word may be the password.
		user := digestUser.FindString(value)
		if user == "" || !strings.HasPrefix(value, user+":") && connect.AskAtTerminal() == nil {
			return ""
		}
		value = user
	case f.Name == "admin":
		value = urlLogin.ReplaceAllString(value, "$1")
	case f.Value.Type() == "bool" && value == "true":
		return " --" + f.Name
	case f.Value.Type() == "bool":
		return " --" + f.Name + "=false"
	}
	return " --" + f.Name + " " + text.ShellWord(value)
}

var (
	digestUser = regexp.MustCompile(`^digest:[^: ]+`)
	urlLogin   = regexp.MustCompile(`^(\w+://)?.*@`)
	suggestion = regexp.MustCompile(`(\bby )?\btroupe (status|trace|roll|leave|recover|takeover|history|undelete|cli|consumer skip|` +
		`who|top|log-level|rebalance|codec retire|(backup|user|limit) (save|restore|list|add|passwd|remove))\b( --help)?`)
)
