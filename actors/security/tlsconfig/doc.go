// Package tlsconfig builds crypto/tls configurations for servers and clients from keystores, truststores and CRL files.
//
// New detects every error in those files when it loads them. Errors never contain a password or a key.
package tlsconfig
