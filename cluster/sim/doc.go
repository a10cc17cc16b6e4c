// Package sim runs whole ensembles on one goroutine, in an order that a seed decides, to find what is wrong with them.
//
// What enters: a seed. What leaves: whether everything that must hold has held, and if not, what hasn't and what happened
// before. What must always hold: the same seed gives the same run, to the last message.
//
// The servers are the real ones: every actor from the peer to the connections, the real framing, log and snapshots. What
// comes from outside is simulated: one clock that the world moves, one dispatcher for all actors of all servers
// (actortest.Steps), a disk in memory per server that loses what was not synced, and the network in memory of
// clustertest for both the links between servers and the connections of clients.
//
//	world    time passes, actors take their turns, the schedule of what is done to the ensemble
//	server   one member: how it is built, killed, cut from power, stopped, started again
//	faults   what is done to the servers, and (faults_network) to what connects them
//	         faults_disk: what disks lose although it was to be durable
//	liveness a healthy majority must serve while (faults_permanent) the other machines stay faulty; device: disks that block
//	shared   most or all disks are full, stalled or slow, and the ensemble must not make that worse
//	damage   files are damaged while an intact quorum remains, and members must repair them
//	doubts   several members doubt their files at once (doubts_faults), and an operator follows the status
//	failover the leader fails with requests in flight (failover_faults, failover_clients), and connections must survive (failover_checks)
//	         leaderless: when a server must be silent; xids: clients that restart them
//	themes   fault profiles: runs that repeat a few kinds of faults
//	traps    triggers, which wait for a moment such as an acknowledgment, and (traps_strikes) the faults that they inject
//	client   clients as programs that use the wire format, and remember what they have been told
//	workload what they ask for, and (full_api) the requests of guarantees.Load; deadlines: requests just before an expiry
//	history  every transaction that was ever applied; (guarantees) the model recomputes each reply and event from it
//	checks   what every server must agree to
//	operator the procedures of the manual and the usual mistakes: bootstrap, join, replace, leave, recover, backup, restore, wrong disks
//	invariants what must hold in spite of them: one identity, one bootstrap, no removal by silence, rising counters, true successes
//	trace    the last events as text, and a hash of all of them
//
// # Modes
//
// TestEnsembles injects power losses, partitions and clock drift, and checks that the servers agree on one history. A recorder (witness.go)
// wraps each actor and traces its messages. To replay a failure, run
//
//	go test ./cluster/sim -run TestEnsembles -seed N -v
//
// Package guarantees judges the bytes that clients have sent and received. That check runs at the end of a seed, so use -log FILE to see
// the events at the reported time. A recovery starts a new recording. TestPlantedBugsInGuarantees shows that the checks of G1 to G5 can
// fail.
//
// In half of the seeds, clients use the whole API (full_api.go), and aim requests at the moments when sessions and nodes expire
// (deadlines.go). A third of those seeds add Keeper's operations. Clients also reconnect with requests in flight (reconnect.go), and some
// seeds add a stage that holds items (stages.go). TestStageAbilities runs a worker pool, a codec, a quota and a service, and also checks
// what each promises (stages_abilities.go). TestLargeWrites handles every multi in steps, between which reads and faults arrive
// (large_writes.go).
//
// TestLiveness chooses a healthy majority and makes the faults of all other machines permanent (faults_permanent.go). A hung disk blocks an
// actor inside its disk operation (device.go). Each healthy member must acknowledge writes within a bound, unless it is cut off from a
// leader that commits, and no member may answer reads that lag by more than syncLimit and two ticks (liveness_checks.go).
// TestPlantedBugsInLiveness shows that both checks can fail.
//
// TestSharedFaults fills, stalls or slows the disks of all members or of a majority, with and without writes (shared.go). Readers must keep
// their connections, and no member may start an election, except for transfers to disks that fill later. The disks then recover one after
// the other, sometimes all but one, and writes must resume within a bound. TestPlantedBugsInSharedFaults shows that the checks can fail.
//
// TestDamage flips bits in files, zeroes, shortens and deletes them, on running and on stopped servers (damage.go). It also restarts all
// servers while they cannot read one kind of file. No acknowledged write may be lost, and all members must serve in the end.
// TestPlantedBugInRepair shows that a member that cuts its log and votes is found.
//
// TestDoubts gives several members faults that come and go, often while the others lack the last writes (doubts.go). If a quorum is intact
// afterwards, all members must serve without a command. Otherwise the operator does what the status and "recover" suggest, and no
// recovery may discard a committed transaction that some disk can read. TestPlantedBugsInDoubts shows that the checks can fail.
//
// TestFileFaults uses no random faults. It tries every set of one, two or three file faults on stopped servers (enumerate_test.go), and
// follows the messages until all servers serve.
//
// # Failover
//
// TestFailover checks that clients do not notice a change of leader (failover.go). Each of its rounds leaves requests at every point of
// their path. The leader then crashes, hangs, is partitioned or transfers leadership repeatedly, and sometimes a second server fails too.
// Clients abandon connections whose writes are still in the network, and half of them restart their xids on each connection. The other
// modes also run with several values of failover.holdClients, including 0. The checks are:
//
//   - Each request is executed once and in order, and each rejection is right at the zxid of its reply (package guarantees).
//   - A member closes a connection only for a documented reason, which the faults and the history must confirm. The statistics count each
//     reason (failover_checks.go).
//   - A member without a leader answers no ping and no read, and grants no session (leaderless.go, here and in package guarantees). The
//     other modes check this too, except with permanent faults or a slow CPU.
//   - A member without a leader disconnects in time, and the session continues on another member (failover_checks.go). It holds a
//     handshake for at most a second (failover_handshakes.go).
//   - With failover.leaderTimeout, which most seeds of every mode set, a leader that was replaced early answers nothing. Neither one broken
//     link nor a pause of the learners costs a member its role (detection.go). TestPlantedBugsInDetection shows that both checks can fail.
//
// TestPlantedBugsInFailover shows that package guarantees finds a write that is resubmitted twice, a rejected write that runs after a later
// one, a resubmitted write of a session that has moved, and a ping that is answered without a leader. To run 5,000 seeds, use
//
//	go test ./cluster/sim -run 'TestFailover$' -seeds 5000 -from N -timeout 0 -v
//
// TestShortFaults plays each seed's pause or outage with and without the detector, and compares the disconnected clients (F5). It takes the
// flags -seeds and -from. TestOutageSweep enumerates series of outages, with TCP's backoff, and also checks that dead sessions end (L9).
//
// Random runs hardly ever reach some conditions of a failover. Each test named TestGuard… therefore plays one fixed sequence of faults, and
// judges it by what its clients receive (guards_scene_test.go). The patches in .ci/mutants remove those conditions, and the CI step
// "mutation" checks that the test then fails.
//
// # Distance
//
// With followerCommit, a follower's clients can know of a write before the leader does. Half of the seeds of every mode set the key, some
// only on some members or until a restart. In a third, the members are far apart and the clients are near (distance.go). The flag -distant
// gives every seed both:
//
//	go test ./cluster/sim -run 'TestFailover$' -distant -seeds 2000 -from N -timeout 0 -v
//
// Random faults rarely meet the moment between an offer and its commit. TestHeldMessages therefore stops a write or a reconnect at each
// message and each fsync, tries each action and each pair of actions meanwhile, and then delivers or loses the messages (held_test.go). A
// failure names its scenario for the flag -held.replay. follower_commit_test.go counts round trips, and checks the progress beside full and
// hung disks, the leases of sessions and the comparison of digests. The patches .ci/mutants/follower-*.patch show that these tests can
// fail.
//
// # Flow control
//
// The tests named TestFlood… check L11 (flood_test.go). They count the transactions and bytes that are committed ahead of a quiet client's
// request while other connections send without waiting. TestHeldRequests runs the usual checks with a globalOutstandingLimit so small that
// requests wait in their connections. So does every eighth seed from laterSeeds on.
//
// # Operator
//
// TestOperator adds a simulated operator to the faults and the client load. Each seed bootstraps an ensemble, from a configured list or
// with --join, and runs three procedures. A procedure adds, replaces or removes a member, recovers from quorum loss, takes or restores a
// backup, causes an outage, or mounts an emptied, swapped, foreign, replaced or outdated disk. The test's comment has the command for 5,000
// seeds, and its statistics show how often each action took effect.
//
// The operator also works on files as with ZooKeeper (operator_files.go, operator_lists.go): it wipes, copies, swaps and rolls back
// directories, edits the server.N lines, and rebuilds the ensemble. All members must then serve, or name a command that makes them serve.
// TestProcedures runs only these procedures.
//
// In a third of the seeds the ensemble grows from a standalone server that has served clients (operator_growth.go). The members start in
// any order, with a slow disk, with or without bootstrapExpect, and sometimes with a second standalone server's data. TestGrowth runs only
// this procedure, also with two voters and with an observer. server/tests/e2e/growth_test.go covers restored data and members that run
// standalone.
//
// The invariants are:
//
//   - Identity: serving members have the same ensemble id and equal digests, and no foreign or replaced directory serves.
//   - Bootstrap once: no leader is elected until bootstrapExpect servers have started. After that, the ensemble never bootstraps again or
//     elects a server without data.
//   - Silence is not death: unreachable members are not assumed lost. Automatic removal never takes the voters below the minimum, and
//     "recover" refuses while a leader responds.
//   - Counters advance: a restore lowers no version or sequence number, and no old session is served once a new one is granted.
//   - Data is kept: every acknowledged write that no client changed is served, or can be read from a disk (guarantees.Stored).
//   - Data wins the bootstrap: the first leader has the standalone server's data if that server was expected or started in time.
//   - Success is verified: a backup has everything that clients had seen, a reported restore or removal is committed, and "recover"
//     announces any loss.
//
// The simulation tracks disks itself, so these checks do not rely on the ids that servers record. TestPlantedBugs shows that each
// invariant's check can fail. The peer, the reconciler, the decisions in server/feature/join and the state machine of a recovery are the
// production code. The blocking services around those decisions, and their calls, are modeled in commands*_test.go.
//
// The simulated operator meets two preconditions that no server can verify. Members that "recover" cannot reach are switched off, and a
// member is rolled back to a copy of its own directory only while the others have everything that it acknowledged. Each clock drifts by at
// most 5% in these runs, because the delay after a restore is safe only if clocks run at similar rates.
//
// # Panics
//
// TestPanicInEachActor lets each kind of actor panic in each role under load. All replies must be correct, and the other members must keep
// their clients (see the table in cluster/actor_children.go). Three tests cover real processes:
//
//   - TestPanicChaos in server/tests/chaos, with -long, does the same with the checkers of the guarantees.
//   - TestPanicsCostWhatTheConsoleShows in server/tests/e2e compares the console's column "After a failure" with the observed consequence.
//   - TestPanicsInAnEnsemble in server/tests/e2e panics on particular messages. With -v, it prints how long clients wait.
package sim
