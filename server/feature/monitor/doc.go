// Package monitor has the features that watch a server in the background and report in its status:
//
//   - Common causes of client errors: connection limits, missing logins, overload and repeated elections. Each finding ends with its cause.
//   - Failed background jobs (engine.Jobs), and the damage that a periodic verification of the data directory finds, with its repair.
//   - Pauses and times without a leader, which also go to the clients' journal. A late timer shows a pause, whatever its cause, but only a
//     lower bound of its length. A CPU quota causes many pauses that are too short for that, so the cgroup's own count is added.
//   - Changed certificate files, and a member whose own truststore rejects its certificate. Only a revocation closes connections. An
//     expired certificate or a removed CA does not, so that such a mistake can be corrected before it causes an outage.
package monitor
