// Package recovery determines what remains of an ensemble that has lost a majority of its servers, and lets the survivors continue.
//
// Each running survivor reports its state through a call between members. Decide compares the states and determines which server's data
// to use and which writes may be missing, or why there is nothing to recover. To perform the recovery, a recovery order
// (persistence.RecoveryOrder) is sent to the server with the newest data. That server installs a membership with a version newer than
// any other, and the other survivors adopt the membership as they would after any reconfiguration.
package recovery
