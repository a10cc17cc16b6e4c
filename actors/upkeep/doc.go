// Package upkeep implements the sweeper, which deletes containers that have become empty and TTL nodes that have expired.
//
// On each timer tick, it sends rate-limited delete requests to prep. Prep validates each one again, because a write in flight may
// renew the node, replace it or give it a child.
package upkeep
