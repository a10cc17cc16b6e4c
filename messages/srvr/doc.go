// Package srvr parses the response to the four-letter word srvr. Troupe, ZooKeeper and ClickHouse Keeper all respond to this word in their
// default configuration, so it is the one way to query the role of any of them. The package does no I/O.
package srvr
