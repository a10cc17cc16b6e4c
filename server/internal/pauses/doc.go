// Package pauses is the feature that notices when a server could not serve its clients: because its process did not run, or because it
// had no leader. It reports both to the clients' journal, and pauses also to the log, the status and the metrics.
//
// A timer that fires late shows a pause, whatever its cause. The lateness is a lower bound, because the pause may have started up to one
// interval earlier. A CPU quota causes many pauses that are too short for that, so the cgroup's own count is added.
package pauses
