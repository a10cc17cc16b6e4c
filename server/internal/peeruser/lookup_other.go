//go:build !linux

package peeruser

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"runtime"
	"strconv"
	"time"
)

const lsofTimeout = 5 * time.Second

// lsofSlots limits the number of concurrent lsof processes.
var lsofSlots = make(chan struct{}, 4)

// lookup runs lsof on macOS. Unless the server runs as root, lsof sees only the processes of the server's own user.
func lookup(client, server netip.AddrPort) (int, error) {
	if runtime.GOOS != "darwin" {
		return 0, errors.New("the owner of a socket cannot be determined on " + runtime.GOOS)
	}
	ctx, cancel := context.WithTimeout(context.Background(), lsofTimeout)
	defer cancel()
	select {
	case lsofSlots <- struct{}{}:
		defer func() { <-lsofSlots }()
	case <-ctx.Done():
		return 0, fmt.Errorf("wait to run lsof: %w", ctx.Err())
	}
	out, err := exec.CommandContext(ctx, "/usr/sbin/lsof", "-nPw", "-Fun", "-iTCP:"+strconv.Itoa(int(client.Port()))).Output()
	if uid, found := searchLsof(string(out), client, server); found {
		return uid, nil
	}
	if err != nil {
		return 0, fmt.Errorf("run lsof: %w", err)
	}
	return 0, errNoSocket
}
