//go:build !linux

package cmdtest

import (
	"os"
	"os/exec"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

func detach(cmd *exec.Cmd) { operate.NewProcessSession(cmd) }

func killSession(p *os.Process) { _ = p.Kill() }
