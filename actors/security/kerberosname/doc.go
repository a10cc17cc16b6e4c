// Package kerberosname maps Kerberos principals to user names with the auth_to_local rules of ZooKeeper and Hadoop.
//
// The input is a principal such as alice/host@REALM, and the result is the id that ACLs use with the sasl scheme. Two principals map to
// the same id only if the configuration says so.
package kerberosname
