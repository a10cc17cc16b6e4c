// Package limits stores the limits that operators put on clients with `troupe limit`, and decides when a limited request may proceed. It
// also sets hard quotas and reports their usage. Quotas have ZooKeeper's format, so setquota, listquota and delquota use the same nodes.
//
// All limits are in one protected node (see server/internal/systemnode), so they are replicated, and survive restarts, like any other data.
// Each member enforces them by itself: a limit has one token bucket on each member, which all connections that it selects share. Waiting
// connections take turns, one request at a time. The requests themselves wait in their connections; see actors/connection/delay.go.
//
// The routes that change limits need no client session, and admins are exempt, so no limit can prevent its own removal.
package limits
