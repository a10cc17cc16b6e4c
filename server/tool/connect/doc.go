// Package connect resolves the connection settings of Troupe's command-line tools: servers, TLS, SASL and credentials.
//
// It builds a Connection from these sources, highest precedence first:
//
//   - flags
//   - the context named by a flag (see ProfileFile)
//   - the -client-configuration file
//   - environment variables
//   - the context named by an environment variable, or else the current context
//   - the JVM options of ZooKeeper's zkCli
//
// Errors and notes never contain a password, and no flag accepts a password except as part of a credential. The package also reads and
// edits the file of contexts. An error names the file and the line, but never quotes a value that may be a password.
package connect
