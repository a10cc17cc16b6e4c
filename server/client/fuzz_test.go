package client

import (
	"net"
	"strings"
	"testing"
)

// FuzzParseServers checks that each address of a connection string has a port, and that the result reads back.
func FuzzParseServers(f *testing.F) {
	for _, text := range []string{"a, b:2182,c:/app/x", "::1,[::2],[::3]:1/", "a:b:c", "/a/"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		servers, chroot, err := ParseServers(text)
		if err != nil {
			return
		}
		for _, server := range servers {
			if _, port, err := net.SplitHostPort(server); err != nil || port == "" {
				t.Fatalf("%q yields the address %q: %v", text, server, err)
			}
		}
		again, chrootAgain, err := ParseServers(strings.Join(servers, ",") + chroot)
		if err != nil || len(again) != len(servers) || chrootAgain != chroot {
			t.Fatalf("%q and %q are read back as %q and %q, %v", servers, chroot, again, chrootAgain, err)
		}
	})
}
