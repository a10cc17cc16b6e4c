// Package keystore parses keystores and truststores in the formats that openssl and keytool produce: PEM, PKCS12 and JKS.
//
// Given a file and its password, it returns the private keys with their certificate chains, and the trusted certificates. Errors never
// reveal a password or key material, and parsing never uses more memory than a few times the file's size.
package keystore
