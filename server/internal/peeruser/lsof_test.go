package peeruser

import (
	"net/netip"
	"testing"
)

// TestSearchLsof checks that the server's own end of the connection is not mistaken for the client's.
func TestSearchLsof(t *testing.T) {
	client, server := netip.MustParseAddrPort("127.0.0.1:50000"), netip.MustParseAddrPort("127.0.0.1:8080")
	serverEnd := "p10\nu501\nf7\nn127.0.0.1:8080->127.0.0.1:50000\n"
	if uid, found := searchLsof(serverEnd, client, server); found {
		t.Errorf("found user %d without the client's socket", uid)
	}
	if uid, found := searchLsof(serverEnd+"p11\nu502\nf3\nn127.0.0.1:50000->127.0.0.1:8080\n", client, server); !found || uid != 502 {
		t.Errorf("user %d, found %v; want 502", uid, found)
	}
}
