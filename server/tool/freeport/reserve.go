package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
)

// span is a range of count ports starting at low. Port p is reserved by listening on port p+count, so the reservation holds even while
// the server on p is down.
type span struct{ low, count int }

// These ports are below the ephemeral port range of most systems, so outgoing connections cannot take them. The scripts in
// server/tests/interop use the ports from 20,000 on, and run at the same time in CI.
var common = span{10_000, 5_000}

// Reserve returns n unused loopback ports. No other caller gets them until release is called.
func Reserve(n int) (ports []int, release func(), err error) { return common.reserve(n) }

func (s span) reserve(n int) (ports []int, release func(), err error) {
	var mates []net.Listener
	release = func() {
		for _, mate := range mates {
			_ = mate.Close()
		}
	}
	for _, at := range rand.Perm(s.count) {
		if len(ports) == n {
			break
		}
		mate, taken := listen(s.low + s.count + at)
		if taken != nil {
			err = taken
			continue
		}
		mates = append(mates, mate)
		port, taken := listen(s.low + at)
		if taken != nil {
			err = taken
			continue
		}
		_ = port.Close()
		ports = append(ports, s.low+at)
	}
	if len(ports) == n {
		return ports, release, nil
	}
	release()
	return nil, nil, errors.Join(fmt.Errorf("only %d of %d requested ports are free between %d and "+
		"%d", len(ports), n, s.low, s.low+s.count-1), err)
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}
