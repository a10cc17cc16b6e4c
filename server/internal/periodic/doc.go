// Package periodic runs a server's recurring background work, such as the backup schedule, as supervised actors.
//
// Each task is an actor with its own event loop, so its work may block on calls and on the disk. Its timer comes from the runtime's
// clock, so a test or the simulation decides when it runs. A panic is logged and counted as for any other actor. It aborts the current
// run, and the next run starts after the usual interval.
package periodic
