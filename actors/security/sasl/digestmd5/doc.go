// Package digestmd5 implements the SASL mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper's servers and clients use it: for authentication
// only, without a security layer for later traffic.
//
// The password is never sent, and a client cannot distinguish an unknown user from a wrong password.
package digestmd5
