// Package recovery determines what remains of an ensemble that has lost a majority of its servers, and lets the survivors continue.
//
// Each running survivor reports its state through a call between members. Decide compares the states and determines which server's data
// to use and which writes may be missing, or why there is nothing to recover. To perform the recovery, a recovery order
// (persistence.RecoveryOrder) is sent to the server with the newest data. That server installs a membership with a version newer than
// any other, and the other survivors adopt the membership as they would after any reconfiguration. Package recoverystep has
// the sequence of these steps, and obstacles.go lists the reasons for a refusal.
//
// The server writes the order to disk as a reconfiguration that needs no quorum (cluster/internal/peer/recovery.go), in an epoch that is at
// least 65536 higher than any that a survivor knows (order.go). It leaves a recovery mark in the node /zookeeper/config/recovery.
//
//   - Three parties check that the lost members are really gone, each by querying all known addresses: the command, the survivor that it
//     contacts, and the server that receives the order. An order that was stored on a stopped server runs only after two such checks have
//     passed since startup, and is withdrawn if one fails.
//   - A member that responds is not given up (responding.go). If the roster keeps it from voting, the mark lists it both as a survivor and
//     as lost, so it may follow and is then added back. Standalone transactions do not count when histories are compared (standalone.go).
//   - The history of a member that abstains counts too (doubt.go). Unless it is chosen, that member gives up its vote first.
//   - A log that is known to be missing is given up only if the operator accepts that loss (loss.go).
//   - The mark lists all earlier recoveries. A leader rejects a learner whose history continues beyond the fork point of any recovery,
//     which is the last transaction that the recovery kept. A learner that has served since a recovery refuses a snapshot that does not
//     include that recovery.
//   - The mark keeps the addresses of the abandoned members, and every member probes them to detect a second leader (watch.go).
//
// # Servers that return with old data
//
//   - One server learns of the newer membership from the first vote that it receives, and no longer counts toward quorums. The leader
//     rejects it (cluster/zab/leader_recovery.go, scenario leader/recovery), and it retries every 30 s.
//   - A majority of the old members does the same, unless it elects a leader before it reaches any survivor. That leader steps down when it
//     hears from a survivor (recoveredServer in cluster/election/term.go).
//   - A majority that cannot reach the survivors serves clients as a second ensemble, and nothing can prevent that. The survivors raise an
//     alarm once they reach it. Clients that have seen the recovered ensemble refuse it, because its zxids are lower.
//   - A survivor with a longer history than the chosen one is rejected, because the transactions that only it has would be truncated.
//
// A lost server that returns with an empty data directory becomes a member again (actors/prep/readmission.go), even if the emptied servers
// have bootstrapped an ensemble that holds no nodes yet (cluster/zab/learner_recovery.go).
package recovery
