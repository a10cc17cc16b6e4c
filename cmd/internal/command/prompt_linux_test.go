package command

import (
	"os"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestInterruptCancelsConfirmation(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	variables := []string{"TROUPE_SERVER=" + m.Address(), "TROUPE_ADMIN=" + m.AdminAddress()}
	for _, args := range [][]string{{"cli", "create", "/a"}, {"cli", "delete", "/a"}} {
		cmdtest.Self(t, args...).Env(variables...).Run()
	}
	p := cmdtest.Self(t, "undelete", "/a").Env(variables...).StartOnTerminal()
	p.Stdout.Await(t, "[y/N]")
	p.Signal(os.Interrupt)
	p.Stdout.Await(t, "nothing was changed")
	if r := p.Wait(); r.Code != 1 {
		t.Errorf("want exit code 1, got %v", r)
	}
}
