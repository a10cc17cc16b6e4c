// Package servertest starts servers for this repository's tests. It is not part of Troupe's API and changes without notice: it is outside
// internal only because the tests of bench and cmd import it. Other programs use server/client/clienttest or actors/stagetest.
//
//	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true})
//	c := e.Connect()
//	e.Leader().Kill()
//	e.AwaitServing()
//
// The same [Ensemble] runs servers in the test's process, Troupe processes ([Troupe]) or real ZooKeeper ([ZooKeeper]). Every member has
// a directory with its zoo.cfg and its log. Members stop when the test ends, and a failed test prints the end of each log.
//
// # Time
//
// No default timeout can expire on a loaded machine: members tolerate a minute of silence, sessions last a minute, and waits fail after
// [Timeout]. A test that is about a timeout sets that timeout itself. [Options.Faults] shortens syncLimit, because members must then
// notice a silent peer.
//
// Members in the test's process count a stall of that process as at most a quarter of a second, so one stall expires none of their longer
// timeouts. Clients and contexts use real time.
//
// # Faults
//
//	                               in the test's process       processes
//	Member.Kill                    Faults                      always
//	Member.Pause                   Faults; blocks every actor  always
//	Partition, Isolate, SlowLink   Faults                      Faults; needs Linux and root, or the test is skipped
//	DropClients, LimitDisk         not supported               the same
//	Member.Disk: Hang, Slow        Faults                      not supported
//	DNS: Set, Hang, Fail, Slow     Options.DNS                 not supported
//
// Kill also discards unsynced data if the data is in memory. A [Proxy] injects faults between a client and any server.
package servertest
