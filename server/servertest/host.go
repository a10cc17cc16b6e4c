package servertest

import (
	"os"
	"runtime"
	"sync"
)

// host is an operating system thread on which processes are started. Linux sends Pdeathsig when the thread that started a process exits,
// and Go ends a thread together with a goroutine that has locked it. A process that was started on an arbitrary thread could therefore
// be killed when another test closes its hosts.
//
// The thread of a separate host also owns a network namespace and a mount namespace, which disappear with the test's process, even after
// SIGKILL.
type host struct {
	work chan func()
	tun  *os.File // carries all packets from and to a separate host
	ns   *os.File // is the network namespace of a separate host
}

// localHost starts the processes that use the loopback interface. It is never closed.
var localHost = sync.OnceValue(newHost)

func newHost() *host {
	h := &host{work: make(chan func())}
	go func() {
		runtime.LockOSThread() // it is never unlocked, so that no other goroutine inherits the namespaces
		for f := range h.work {
			f()
		}
	}()
	return h
}

// newSeparateHost creates a host with its own network and mounts, and the address hostIP(id).
func newSeparateHost(id int) (h *host, err error) {
	h = newHost()
	if h.do(func() { err = h.separate(id) }); err != nil {
		h.close()
		return nil, err
	}
	return h, nil
}

// do calls f on the host's thread, so that the processes, sockets and files that f creates belong to the host.
func (h *host) do(f func()) {
	done := make(chan struct{})
	h.work <- func() {
		defer close(done)
		f()
	}
	<-done
}

// close ends the thread, which kills the host's processes.
func (h *host) close() {
	close(h.work)
	_, _ = h.tun.Close(), h.ns.Close() // Close accepts a nil file
}
