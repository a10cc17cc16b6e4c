//go:build full && unix

package subject

import (
	"io"
	"net"
	"strings"
	"testing"
)

func TestLeader(t *testing.T) {
	for _, c := range []struct {
		modes []string
		want  string // the leader's index, or a substring of the error
	}{
		{[]string{"follower", "leader", "follower"}, "1"},
		{[]string{"follower", "follower", "follower"}, "no server is the leader"},
		{[]string{"leader", "leader", "follower"}, "both server 1 and server 2 report being the leader"},
		{[]string{"leader", "follower", "standalone"}, `server 3 is in mode "standalone"`},
		{[]string{"leader", "follower", ""}, "its response starts with \"This instance is not currently serving requests\""},
	} {
		f := &Servers{}
		for i, mode := range c.modes {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			go serveMode(l, mode)
			f.Members = append(f.Members, Member{ID: i + 1, ClientPort: l.Addr().(*net.TCPAddr).Port})
		}
		leader, err := f.Leader()
		switch {
		case err != nil && !strings.Contains(err.Error(), c.want):
			t.Errorf("%q: %v, want %q", c.modes, err, c.want)
		case err == nil && c.want != string(rune('0'+leader)):
			t.Errorf("%q: server %d leads, want %s", c.modes, leader, c.want)
		case err == nil:
			f.leading = leader
			if all := f.Addresses(); len(all) != 3 || all[2] != f.Members[leader].address() {
				t.Errorf("the leader is not the last of %q", all)
			}
		}
	}
}

// serveMode responds to each connection as srvr does.
func serveMode(l net.Listener, mode string) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		_, _ = io.ReadFull(c, make([]byte, 4))
		if mode == "" {
			_, _ = io.WriteString(c, "This instance is not currently serving requests\n")
		} else {
			_, _ = io.WriteString(c, "Connections: 1\nMode: "+mode+"\n")
		}
		c.Close()
	}
}
