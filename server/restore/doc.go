// Package restore replaces the data of a running ensemble by a backup. Any member takes the file and passes it on to the leader, which
// checks it, saves the present state, and carries the restore out. What that means for the ensemble is in cluster/DESIGN.md.
//
// What must always hold:
//
//   - Nothing changes before the whole backup has been verified and the present state is saved.
//   - No counter that a client has seen goes back, and success is reported only after a new session has been served.
//   - Who asks is told which of the two states the ensemble has, or that nobody knows yet and how to find out.
package restore
