package operate

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// RequireForce returns an error that lists the risks of a change, unless there are none or the user has accepted them. It prints accepted
// risks as warnings. A dry run accepts them, because it changes nothing.
func RequireForce(cmd *cobra.Command, risks []string, accepted bool) error {
	if len(risks) > 0 && !accepted {
		return fmt.Errorf("nothing was changed: %s. To continue anyway, pass --force", strings.Join(risks, "; "))
	}
	for _, text := range risks {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", text)
	}
	return nil
}
