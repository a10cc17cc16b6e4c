package access

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/server/internal/peeruser"
)

// peerUser holds the result of looking up the user at the other end of a connection.
type peerUser struct {
	once sync.Once
	uid  int
	err  error
}

type peerUserKey struct{}

// WithConnection prepares the context of a new connection, so that its local user is looked up at most once instead of for every request.
func WithConnection(ctx context.Context) context.Context {
	return context.WithValue(ctx, peerUserKey{}, &peerUser{})
}

// proxyHeaders mark a request that a proxy has forwarded, and that may therefore come from anywhere.
var proxyHeaders = []string{"X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip", "Forwarded", "Via"}

// fromOwner reports whether the operating system proves that a request comes from root or from the server's own user, who can both read
// the data directory anyway. If a local request fails for another reason than its user, obstacle is a sentence that explains the reason.
func (z *Authorizer) fromOwner(r *http.Request) (owner bool, obstacle string) {
	at, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	if !ok || err != nil || !at.IP.IsLoopback() || slices.ContainsFunc(proxyHeaders, func(h string) bool { return r.Header[h] != nil }) {
		return false, ""
	}
	if !AtClientPort(r) && z.o.SafeHost != nil && !z.o.SafeHost(r.Host) {
		return false, fmt.Sprintf("The host name %q does not count as local (protection against DNS rebinding): use localhost, or add the "+
			"name to admin.allowedHosts", r.Host)
	}
	peer, ok := r.Context().Value(peerUserKey{}).(*peerUser)
	if !ok {
		peer = &peerUser{}
	}
	peer.once.Do(func() { peer.uid, peer.err = z.lookUpUser(r, from, at.AddrPort()) })
	if peer.err != nil {
		return false, fmt.Sprintf("The server cannot identify the local user (%v), so a login is required", peer.err)
	}
	return peer.uid == 0 || peer.uid == os.Geteuid(), ""
}

// lookUpUser returns the user of a local connection. On the client port the connection must have been announced, because a TCP proxy
// in front of that port cannot mark its requests with a header.
func (z *Authorizer) lookUpUser(r *http.Request, client, server netip.AddrPort) (int, error) {
	switch {
	case z.o.PeerUser != nil:
		return z.o.PeerUser(client, server)
	case AtClientPort(r):
		return peeruser.LookupAnnounced(client, server)
	}
	return peeruser.Lookup(client, server)
}
