package e2e_test

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// hangUp sends text and immediately half-closes the connection, as nc -N does.
func hangUp(t *testing.T, address, text string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	conn.SetDeadline(time.Now().Add(servertest.Timeout))
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	return conn
}

// Health probes half-close the connection after their request. Every port must still respond.
func TestProbesThatHangUpAreAnswered(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := servertest.Standalone(t, "stages=feed", "4lw.commands.whitelist=ruok")
	for range 100 {
		for question, want := range map[string]string{"ruok\n": "imok", "srvr": "Mode: standalone", "stmk": "not in the whitelist"} {
			if got, err := io.ReadAll(hangUp(t, s.Address(), question)); err != nil || !strings.Contains(string(got), want) {
				t.Fatalf("%q is answered %q, %v", question, got, err)
			}
		}
	}
	got, err := io.ReadAll(hangUp(t, s.AdminAddress(), "GET /commands/monitor HTTP/1.0\r\n\r\n"))
	if err != nil || !strings.Contains(string(got), `"command": "monitor"`) {
		t.Errorf("the admin port answers %q, %v", got, err)
	}
	// A stream continues as long as it is read.
	feed := bufio.NewScanner(hangUp(t, s.AdminAddress(), "GET /feed HTTP/1.0\r\n\r\n"))
	for feed.Scan() && !strings.HasPrefix(feed.Text(), "id: ") {
	}
	if _, err := s.Connect().Create(servertest.Context(t), "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for feed.Scan() && feed.Text() != "event: change" {
	}
	if feed.Text() != "event: change" {
		t.Errorf("the feed has ended: %v", feed.Err())
	}
}
