// Package takeover implements `troupe takeover`, which shuts down a ZooKeeper ensemble and lets the Troupe servers that follow it take
// over.
package takeover
