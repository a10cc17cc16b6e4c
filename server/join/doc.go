// Package join bootstraps an ensemble, and adds and removes members, without changes to configuration files.
//
// A server that starts with the key join queries its hosts (Candidate) until a member admits it or it may found an ensemble (Bootstrap).
// The leader decides about admission (Host, Plan): a new server becomes an observer and requests its vote once it is in sync
// (Reconciler). Each step is one ordinary reconfiguration, so an interrupted join leaves a working membership and a retry continues it.
// The leader also removes members on request (PlanLeave) and after a long absence (Lost).
//
// With bootstrapExpect, silence never creates an ensemble. No removal leaves the voters without a healthy quorum, and automatic removal
// never leaves fewer voters than bootstrapExpect, or than three.
//
// Bootstrap, Reconciler, Plan and PlanLeave do no I/O, so the simulation runs them as they are.
package join
