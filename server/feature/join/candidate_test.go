package join

import (
	"net"
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// An election port would report a client's handshake as a mismatch of sslQuorum.
func TestElectionPortIsNotQueriedAsAClient(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	c := &Candidate{
		Calls: members.New(members.Options{}), // it is not connected, so each query fails
		Line:  messages.Member{Addresses: []messages.MemberAddress{{Host: "zk1", ElectionPort: port}}},
	}
	defer c.Calls.Close()
	c.Listen()
	c.queryPort(t.Context(), "127.0.0.1", strconv.Itoa(port), false)
	own, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	first, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if first.RemoteAddr().String() != own.LocalAddr().String() {
		t.Error("the candidate has connected as a client")
	}
}
