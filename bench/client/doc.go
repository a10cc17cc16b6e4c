// Package client is a simple synchronous client for calls outside the measured load: creating parent znodes, checking whether a server
// is up, and writing during a failover.
//
// A call returns when the reply arrives or the timeout expires; [Client.Queue] pipelines several requests. Unlike a load generator session,
// a [Client] can resume its session on a new connection, including one to another server.
package client
