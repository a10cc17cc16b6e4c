// Package apply implements `troupe apply`, which makes the hosts and their ensemble match a directory from `troupe init`.
//
// Invariants:
//
//   - A host is reached only through the operator's ssh program. The remote command is a constant. File names and contents travel in a tar
//     archive on standard input, together with the script host.sh.
//   - The command connects to the ensemble only with the directory's hosts, CA and password, so the environment cannot select another one.
//   - Every step follows from the current state of the hosts and the ensemble. An interrupted run leaves only the records and a host's
//     marker of a pending restart, so repeating the command continues it.
//   - A file on a host is replaced only if this copy of the directory has installed it or the operator has accepted the difference, and
//     only if it has not changed since the plan.
//   - A member that serves clients is restarted only when the leader finds it safe to stop. It gets the files that need the restart just
//     before that, so a failure leaves the remaining members with files that are known to work.
//   - A member truststore that rejects further certificates is installed last, when no member uses them.
package apply
