//go:build linux

package command

import (
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// listening returns the addresses of a process's listening TCP sockets and of its UDP sockets.
func listening(t *testing.T, pid int) (addresses []string) {
	t.Helper()
	links, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	if err != nil {
		t.Fatal(err)
	}
	own := map[string]bool{}
	for _, link := range links {
		if to, err := os.Readlink(link); err == nil {
			own[strings.TrimSuffix(strings.TrimPrefix(to, "socket:["), "]")] = true
		}
	}
	for _, kind := range []string{"tcp", "tcp6", "udp", "udp6"} {
		table, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, kind))
		if err != nil {
			t.Skip("the system doesn't tell which ports are open: ", err)
		}
		for line := range strings.Lines(string(table)) {
			const listens = "0A"
			if f := strings.Fields(line); len(f) > 9 && own[f[9]] && (f[3] == listens || strings.HasPrefix(kind, "udp")) {
				addresses = append(addresses, kind+" "+kernelAddress(t, f[1]))
			}
		}
	}
	slices.Sort(addresses)
	return addresses
}

// kernelAddress parses an address in /proc/net, such as 0100007F:0885: little-endian 32-bit words, followed by the port.
func kernelAddress(t *testing.T, text string) string {
	t.Helper()
	host, port, _ := strings.Cut(text, ":")
	ip, err := hex.DecodeString(host)
	n, portErr := strconv.ParseUint(port, 16, 16)
	if err != nil || portErr != nil || len(ip)%4 != 0 {
		t.Fatalf("an address that the kernel writes as %q", text)
	}
	for word := range slices.Chunk(ip, 4) {
		slices.Reverse(word)
	}
	return net.JoinHostPort(net.IP(ip).String(), strconv.FormatUint(n, 10))
}

// TestPortsOfADefaultServer checks that a server without a configuration file opens two ports, both on loopback, and that neither
// reveals anything to a client of another protocol.
func TestPortsOfADefaultServer(t *testing.T) {
	t.Parallel()
	ports := servertest.FreePorts(t, 2)
	address, admin := fmt.Sprintf("127.0.0.1:%d", ports[0]), fmt.Sprintf("127.0.0.1:%d", ports[1])
	p := cmdtest.Self(t, "serve")
	p.Env(fmt.Sprintf("TROUPE_CLIENT_PORT=%d", ports[0]), fmt.Sprintf("TROUPE_ADMIN_SERVER_PORT=%d", ports[1]),
		"ZOO_CONF_DIR="+p.Cmd.Dir+"/none", "ZOOCFGDIR="+p.Cmd.Dir+"/none").Start()
	servertest.Connect(t, address)
	want := []string{"tcp " + address, "tcp " + admin}
	slices.Sort(want)
	if got := listening(t, p.Cmd.Process.Pid); !slices.Equal(got, want) {
		t.Fatalf("open are %q, want %q", got, want) // stop here, to avoid probing another process's port
	}
	const notHTTP = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n400 Bad Request"
	for name, greeting := range map[string]string{
		"SSH": "SSH-2.0-OpenSSH_9.9\r\n", "TLS": clientHello(t), "Redis": "*1\r\n$4\r\nPING\r\n", "line ends": "\r\n\r\n",
		"zeros": strings.Repeat("\x00", 64), "ones": strings.Repeat("\xff", 64), "nothing": "",
	} {
		if got := greet(t, address, greeting); got != "" {
			t.Errorf("the client port answers %s with %q", name, got)
		}
		if got := greet(t, admin, greeting); got != notHTTP && got != "" {
			t.Errorf("the admin port answers %s with %q", name, got)
		}
	}
	if got := greet(t, address, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"); got != "" {
		t.Errorf("the client port answers HTTP with %q", got)
	}
}

// greet sends greeting to address and returns the response.
func greet(t *testing.T, address, greeting string) string {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	_, _ = io.WriteString(c, greeting)
	_ = c.(*net.TCPConn).CloseWrite()
	answer, _ := io.ReadAll(c) // a connection reset counts as an empty response
	return string(answer)
}

// clientHello returns a TLS ClientHello message.
func clientHello(t *testing.T) string {
	t.Helper()
	client, server := net.Pipe()
	defer server.Close()
	go func() {
		_ = tls.Client(client, &tls.Config{ServerName: "localhost"}).Handshake()
		_ = client.Close()
	}()
	hello := make([]byte, 4096)
	n, err := server.Read(hello)
	if err != nil {
		t.Fatal(err)
	}
	return string(hello[:n])
}
