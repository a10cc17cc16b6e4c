// Package upkeep implements the sweeper, which deletes containers that have become empty and TTL nodes that have expired.
//
// On each timer tick, it sends rate-limited delete requests to prep. Prep validates each one again, because the node may have gained a
// child in the meantime.
package upkeep
