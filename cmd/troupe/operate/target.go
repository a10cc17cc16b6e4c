package operate

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/server/connect"
)

// Target returns the flags of cmd that select the ensemble and log in to it, for use in a suggested follow-up command. Each flag is
// preceded by a space, and quoted for a POSIX shell. Passwords are omitted, so the follow-up command prompts for them. Target returns "" if
// no such flag is set.
func Target(cmd *cobra.Command) string {
	names := []string{"context", "server", "admin"}
	access := pflag.NewFlagSet("", pflag.ContinueOnError)
	connect.Add(access, nil)
	access.VisitAll(func(f *pflag.Flag) {
		if f.Name != "context" {
			names = append(names, f.Name)
		}
	})
	var flags strings.Builder
	for _, name := range names {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			flags.WriteString(repeat(f))
		}
	}
	return flags.String()
}

// repeat formats a flag for another command line. Of the credentials in --auth, only the user of a first digest credential is not secret.
func repeat(f *pflag.Flag) string {
	value := f.Value.String()
	switch {
	case f.Name == "auth":
		if value = digestUser.FindString(value); value == "" {
			return ""
		}
	case f.Value.Type() == "bool" && value == "true":
		return " --" + f.Name
	case f.Value.Type() == "bool":
		return " --" + f.Name + "=false"
	}
	if !plainWord.MatchString(value) {
		value = "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
	}
	return " --" + f.Name + " " + value
}

var (
	digestUser = regexp.MustCompile(`^digest:[^: ]+`)
	plainWord  = regexp.MustCompile(`^[\w@%+=:,./-]+$`)
)
