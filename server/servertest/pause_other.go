//go:build !unix

package servertest

import (
	"errors"
	"os"
)

func setPaused(*os.Process, bool) error { return errors.ErrUnsupported }
