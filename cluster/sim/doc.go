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
package sim
