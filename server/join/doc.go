// Package join bootstraps an ensemble and adds and removes members, without changes to configuration files.
//
// A server that starts with the join setting queries the listed hosts (Candidate) until a member admits it or it may found a new
// ensemble (Bootstrap). The leader decides on admission (Host, Plan). A new server joins as an observer and requests promotion to voter
// once it is in sync (Reconciler). Each step is one ordinary reconfiguration, so an interrupted join leaves a working membership and a
// retry resumes it. The leader also removes members on request (PlanLeave) and after a long absence (Lost).
//
// With bootstrapExpect, unresponsive servers never cause a new ensemble to be created. No removal leaves the voters without a healthy
// quorum, and automatic removal never leaves fewer than bootstrapExpect or three voters, whichever is greater.
//
// Bootstrap, Reconciler, Plan and PlanLeave do no I/O, so the simulation runs them unchanged.
package join
