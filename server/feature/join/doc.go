// Package join bootstraps an ensemble and adds and removes members, without changes to configuration files.
//
// A server that starts with the "join" setting queries the listed hosts (see Candidate) until a member admits it or it may found a new
// ensemble (see Bootstrap). The leader decides on admission (see Host and Plan). A new server joins as an observer and requests
// promotion to voter once it is in sync (see Reconciler). Each step is one ordinary reconfiguration, so an interrupted join leaves a
// working membership and a retry resumes the join. The leader also removes members on request (see PlanLeave) and after a long absence
// (see Lost).
//
// Only servers with bootstrapExpect found an ensemble, and never merely because other servers do not respond. No removal leaves the voters
// without a healthy quorum, and automatic removal always leaves at least max(3, bootstrapExpect) voters.
//
// With a join token, servers prove to each other that they have the token before they bootstrap an ensemble or admit a server (see
// token.go).
//
// A member that starts with a new address locates the others before it takes part in elections (see Move), and the leader then stores the
// address (see Relocator).
//
// Bootstrap, Reconciler, Plan and PlanLeave do no I/O, so the simulation runs them unchanged.
package join
