//go:build unix

package cli

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/tool/connect"
)

// requireTarget returns a usage error if a command would use its default servers although the environment selects an ensemble for the
// other commands. Using that ensemble would put load on production, and ignoring it would measure the wrong servers.
func requireTarget(c *cobra.Command, servers string) error {
	if c.Flags().Changed("servers") || c.Flags().Changed("context") {
		return nil
	}
	if os.Getenv("TROUPE_SERVER") == servers && os.Getenv("TROUPE_TLS_TRUST_STORE") == "" { // the env file of troupe init sets both
		return nil
	}
	selected := ""
	if name, _ := new(connect.Flags).Current(); name != "" { // an unreadable file selects nothing
		selected = "the default context " + name
	}
	for _, variable := range []string{"TROUPE_ADMIN", "TROUPE_PROFILE", "TROUPE_CONTEXT", "TROUPE_SERVER"} { // in ascending precedence
		if os.Getenv(variable) != "" {
			selected = "$" + variable
		}
	}
	if selected == "" {
		return nil
	}
	return wrongUse(fmt.Errorf("%s does not select the servers of a benchmark: name them with --servers or --context", selected))
}
