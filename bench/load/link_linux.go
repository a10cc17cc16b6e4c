package load

import (
	"time"

	"golang.org/x/sys/unix"
)

// maxAckDelay exceeds the 40 ms for which Linux delays an acknowledgment while the server has not replied.
const maxAckDelay = 60 * time.Millisecond

// linkState returns the shortest and the recent round trip of a connection, and reports whether the network holds up its data. The peer's
// kernel acknowledges data however slow the server is, and closes its window if the server does not read.
func linkState(fd int) (shortest, recent time.Duration, congested bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil || info.Min_rtt > info.Rtt {
		return 0, 0, false
	}
	shortest = time.Duration(info.Min_rtt) * time.Microsecond
	recent = time.Duration(info.Rtt) * time.Microsecond
	windowOpen := info.Snd_wnd > (info.Unacked+1)*info.Snd_mss
	return shortest, recent, recent-shortest > maxAckDelay || (info.Notsent_bytes > 0 && windowOpen)
}
