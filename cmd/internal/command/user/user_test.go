package user

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestPasswordFromAWindowsFile(t *testing.T) {
	cmd := &cobra.Command{}
	cmd.SetIn(strings.NewReader("\ufeffa-password\r\n"))
	if got, err := readPassword(cmd, "amy", true); got != "a-password" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
