// Package connlimit recognizes and explains connections that a server refuses because of a connection limit.
//
// Neither Troupe nor ZooKeeper sends a reason: both accept the connection and close it. The evidence for a limit is that the same server
// has accepted other connections with the same settings.
package connlimit
