// Package gssapi implements both sides of the SASL mechanism GSSAPI (RFC 4752) with Kerberos 5, as ZooKeeper's clients and servers use
// it.
//
// A server verifies tickets for its principal with the keys in a keytab and does not contact the KDC. A client obtains tickets with a
// keytab or from the credential cache that kinit writes. The result of an exchange is the client's principal, which package
// kerberosname maps to a user name. Both sides negotiate no security layer, so later traffic is not protected by SASL.
//
// Data from the peer is passed to github.com/jcmturner/gokrb5 only through guard, because that library does not check bounds. Errors
// never contain a key. They also never include the library's errors about a keytab, which quote the file's contents.
package gssapi
