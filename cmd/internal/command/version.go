package command

import (
	_ "embed"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/process"
)

// versionLine is the first line of troupe version, and the only line of --version.
const versionLine = "troupe " + server.Version

// notices holds the licenses of Troupe and of everything that it contains, so that a bare binary can be distributed. The command
// make notices generates the file.
//
//go:embed THIRD-PARTY-NOTICES
var notices string

func (p Program) newVersionCommand() *cobra.Command {
	var all, licenses bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version, and the stages of a custom build",
		Long: "Prints the version. A custom build also prints its Go module, and the version, hook point and default policy of each of its\n" +
			"stages. To see the stages that the members of an ensemble are running, use troupe status.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text := p.versionText(server.BuildModule(), all)
			if licenses {
				text += "\n" + notices
			}
			_, err := io.WriteString(cmd.OutOrStdout(), text)
			return err
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also list the built-in stages")
	cmd.Flags().BoolVar(&licenses, "licenses", false, "also print the licenses of Troupe and of the libraries that it contains")
	return cmd
}

// versionText returns the output of troupe version for a build of the given main module.
func (p Program) versionText(module string, builtIn bool) string {
	text := versionLine + "\n"
	if module != "" {
		text += "build " + strings.TrimSpace(module+" "+server.Commit()) + "\n"
	}
	return text + process.DescribeStages(p.Stages, builtIn)
}

// cliVersion is the program's version with the commit it was built from, where that is known.
func cliVersion() string {
	if commit := server.Commit(); commit != "" {
		return server.Version + "-" + commit
	}
	return server.Version
}
