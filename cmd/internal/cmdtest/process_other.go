//go:build !linux

package cmdtest

import (
	"os"
	"os/exec"

	"github.com/troupekeeper/troupe/cmd/internal/process"
)

func detach(cmd *exec.Cmd) { process.NewSession(cmd) }

func killSession(p *os.Process) { _ = p.Kill() }
