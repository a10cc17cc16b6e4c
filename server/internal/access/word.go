package access

import (
	"errors"
	"net/netip"
	"os"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/peeruser"
)

// AuthorizeWord returns an error unless the sender of a four-letter word may operate the server. A word carries no password, so ids are
// the identities that the connection proves: its address, followed by that of its certificate, if any. The client and server arguments
// are the two ends of the connection. Rejections are audited under the name of the operation.
//
// Tools such as nc cannot announce their connection, so the owner is determined as on the admin port.
func (z *Authorizer) AuthorizeWord(operation string, ids []messages.Identity, client, server string) error {
	c := Caller{Address: ids[0].ID, IDs: ids[:1:1], clientPort: true, owner: z.ownsSocket(client, server)}
	c.add(ids[1:]...)
	certified := !z.o.Certificate || c.has(auth.SchemeX509)
	if certified && (z.grant(&c, c.IDs) >= Operator || z.exempt(&c, Rule{Need: Operator, Exempt: Owner})) {
		return nil
	}
	z.audit(&c, operation)
	z.log("word role", &c).Str("operation", operation).Msg("rejected a four-letter word: the role operator is required")
	switch {
	case !certified:
		return errors.New("it requires TLS with a client certificate (admin.needClientAuth)")
	case z.o.Closed:
		return errors.New("it requires the role operator: list the client's certificate or address in admin.operators")
	}
	return errors.New("it requires the role operator: list the client's certificate or address in admin.operators, or connect to " +
		"localhost as root or as the user that runs the server")
}

// ownsSocket reports whether the operating system proves that a loopback connection comes from root or from the server's own user.
func (z *Authorizer) ownsSocket(client, server string) bool {
	from, clientErr := netip.ParseAddrPort(client)
	at, serverErr := netip.ParseAddrPort(server)
	if clientErr != nil || serverErr != nil || !at.Addr().IsLoopback() {
		return false
	}
	lookUp := z.o.PeerUser
	if lookUp == nil {
		lookUp = peeruser.Lookup
	}
	uid, err := lookUp(from, at)
	return err == nil && (uid == 0 || uid == os.Geteuid())
}
