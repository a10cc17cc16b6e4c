package newstage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Creates the directory NAME with a Go module: a complete troupe binary with one custom stage, its tests and a README.
NAME is also the stage's id. The command never overwrites a file, and the directory must be new or empty.

The module builds against Troupe's source code. Without --source, the command searches for a clone at or above the current
directory, and then uses the version or the clone that this binary was built from. See troupe help custom-builds.

Exit code: 0 created; 1 failed; 2 invalid arguments, or the source code was not found.`

// New returns the new-stage command.
func New() *cobra.Command {
	var dir, clone string
	c := &cobra.Command{
		Use:               "new-stage NAME",
		Short:             "Create a Go module for a custom build with your own pipeline actor",
		Long:              long,
		Example:           "  troupe new-stage mystage\n  troupe new-stage mystage --source ~/src/troupe --dir ~/src/mystage",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := args[0]
			if err := checkName(name); err != nil {
				return cmdline.UsageError{Err: err}
			}
			src, err := findSource(cmd.Context(), clone, thisProcess())
			if err != nil {
				return err
			}
			target := cmp.Or(dir, name)
			if err := writeModule(target, name, src); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), nextSteps, target, cmp.Or(src.version, src.dir), text.ShellWord(target), name)
			return err
		},
	}
	c.Flags().StringVar(&clone, "source", "", "`directory` of a clone of Troupe's repository; detected by default")
	c.Flags().StringVar(&dir, "dir", "", "`directory` to write the module to (default ./NAME)")
	for _, flag := range []string{"source", "dir"} {
		_ = c.MarkFlagDirname(flag) // fails only for an unknown flag
	}
	return c
}

const nextSteps = `Created %[1]s, which builds against Troupe from %[2]s. The actor is in main.go.
Stop any local server or ensemble, and then run:

  cd %[3]s
  go test ./...
  go build -o %[4]s .
  ./%[4]s serve
`

var (
	validName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
	// reservedName matches the names that Go does not accept at the end of a module path, or treats specially.
	reservedName = regexp.MustCompile(`^(v[0-9]+|con|prn|aux|nul|(com|lpt)[1-9]|vendor)$`)
	plainWord    = regexp.MustCompile(`^[\w./:][\w./:-]*$`)
)

const maxNameLength = 40

func checkName(name string) error {
	switch {
	case !validName.MatchString(name) || len(name) > maxNameLength:
		return fmt.Errorf("invalid stage name %q: use at most %d lowercase letters, digits and single dashes, starting with a letter, "+
			"such as size-limit; to choose the directory, use --dir", name, maxNameLength)
	case reservedName.MatchString(name):
		return fmt.Errorf("invalid stage name %q: Go reserves it in module paths; choose another name", name)
	case slices.ContainsFunc(custom.Registered(), func(s custom.Spec) bool { return s.ID == name }):
		return fmt.Errorf("invalid stage name %q: this binary already has a stage with that id; choose another name", name)
	}
	return nil
}
