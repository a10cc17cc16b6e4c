package connection

import (
	"crypto/x509"
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// trustedTransport is an in-process transport that supplies its client's identities.
type trustedTransport interface{ Identities() []messages.Identity }

// via returns the part of this server that opened an in-process transport, or "" for any other transport.
func via(t any) string {
	if v, ok := t.(interface{ Via() string }); ok {
		return v.Via()
	}
	return ""
}

// adoptIdentities takes the client's identities from the transport, if the transport supplies them. Such a client does not have to
// authenticate, and its sessions are not throttled. It also gets a higher frame size limit. A put request has more fields than a create
// request, so under the normal limit a put could not restore a node that was created with the maximum amount of data.
func (c *Conn) adoptIdentities(t any) {
	if v, ok := t.(trustedTransport); ok {
		c.identities, c.opts.RequireScheme, c.opts.Throttle.Tokens = v.Identities(), nil, 0
		c.split.Limit += 4 << 10
	}
}

// `allowed` enforces the settings enforce.auth and sessionRequireClientSASLAuth. As in ZooKeeper, an unauthenticated client
// may not even ping.
func (c *Conn) allowed() bool {
	if len(c.opts.RequireScheme) == 0 {
		return true
	}
	return slices.ContainsFunc(c.identities, func(id messages.Identity) bool { return slices.Contains(c.opts.RequireScheme, id.Scheme) })
}

// setCertificate records the client's TLS certificate and authenticates the client with it. cert is nil if the client presented none.
func (c *Conn) setCertificate(cert *x509.Certificate) {
	if cert == nil || c.peer.Certificate != nil {
		return
	}
	c.peer.Certificate = cert
	if c.opts.CertificateScheme == "" {
		return
	}
	ids, err := c.auth.Authenticate(c.peer, c.identities, c.opts.CertificateScheme, nil)
	if err != nil {
		c.authFailed = true
		c.close(messages.EndLoginFailed, "client certificate: "+err.Error(), false)
		return
	}
	c.identities = ids
}

// authenticate handles an auth packet. It takes effect immediately, ahead of earlier requests.
func (c *Conn) authenticate(xid int32, d *jute.Decoder) messages.Outbox {
	p := jute.DecodeAuthPacket(d)
	if d.Err() != nil {
		c.close(messages.EndProtocol, "malformed auth packet: "+d.Err().Error(), false)
		return nil
	}
	if p.Scheme == OptionScheme {
		c.option(xid, string(p.Auth))
		return nil
	}
	ids, err := c.auth.Authenticate(c.peer, c.identities, p.Scheme, p.Auth)
	if err == nil && p.Scheme == messages.SchemeDigest {
		ids, err = c.logInByDigest(ids, string(p.Auth))
	}
	if limit := (*auth.LimitError)(nil); errors.As(err, &limit) {
		c.replyToAuth(xid, limit.Code) // the client keeps its existing identities
		return nil
	}
	if errors.Is(err, auth.ErrOtherEnsemble) {
		c.close(messages.EndLoginFailed, err.Error(), true)
		return nil
	}
	if err != nil {
		c.authFailed = true
		c.reply(xid, messages.ErrAuthFailed)
		c.close(messages.EndLoginFailed, err.Error(), errors.Is(err, auth.ErrRefused))
		return nil
	}
	c.identities = ids
	c.replyToAuth(xid, messages.ErrOK)
	return c.noticeIgnoredPassword(&p).To(messages.SlotNext, &messages.ConnIdentities{Conn: c.id, Identities: ids})
}
