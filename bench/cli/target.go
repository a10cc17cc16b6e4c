//go:build unix

package cli

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/connect"
)

// warnOfIgnoredServers warns if a command uses its default servers although the environment selects others for the remaining commands.
func warnOfIgnoredServers(c *cobra.Command, servers, remedy string) {
	ignored := ""
	if name, _ := new(connect.Flags).Current(); name != "" { // an unreadable file selects nothing
		ignored = "the default context " + name
	}
	for _, variable := range []string{"TROUPE_PROFILE", "TROUPE_CONTEXT", "TROUPE_SERVER"} { // in ascending precedence
		if value := os.Getenv(variable); value != "" {
			ignored = variable + "=" + value
		}
	}
	if ignored != "" && !c.Flags().Changed("servers") && os.Getenv("TROUPE_SERVER") != servers {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "warning: this command ignores %s and uses %s; %s\n", ignored, servers, remedy)
	}
}
