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
// # The production profile
//
//	e := servertest.Start(t, servertest.Options{Voters: 3, Profile: servertest.Production})
//	c := e.Connect()            // with TLS, as admin
//	out, err := e.Run("status") // with the variables of admin/env
//
// With [Production], the members are processes, and the troupe init of [Options.Program] writes their files. They therefore have TLS on
// all ports, required logins, a join token, backups and the shipped timing, and they bootstrap with the key join. The kit selects only
// the hosts and the ports, and sets GOMAXPROCS so that a member has the event loops of a machine with eight CPUs. It adds none of its
// default keys, even with Options.Faults. A test changes a setting explicitly, with [Options.InitFlags] or [Options.Keys]: for example,
// "tickTime=400" makes members notice a silent peer after 2 s instead of 10 s, and only the four-letter word srvr is enabled by default.
//
// The clients, waits and faults work as with the plain profile, and log in as the first admin, who bypasses ACLs. For a client of your
// own, use [Ensemble.ConfigureClient], or [Ensemble.DialClient] and [Ensemble.SASL]. Spares have no files until [Ensemble.Add] or
// [Ensemble.Replace]. A spare gets the lowest free server id when it joins, which may differ from Member.ID. A single voter is an ensemble
// of one, not a standalone server. Members run from the output of troupe init itself, unless [Member.Deploy] gives them a copy.
//
// The profile does not need root. Without separate hosts, it needs the loopback addresses 127.0.48.x, or the test is skipped.
//
// # Time
//
// With the plain profile, no default timeout can expire on a loaded machine: members tolerate a minute of silence, sessions last a minute,
// and waits fail after [Timeout]. A test that is about a timeout sets that timeout itself. [Options.Faults] shortens syncLimit, because
// members must then notice a silent peer. Those members, and members in their own processes, also keep the shipped failover.leaderTimeout.
//
// Members in the test's process count a stall of that process as at most a quarter of a second, so one stall expires none of their longer
// timeouts. Clients and contexts use real time.
//
// On Linux, the processes of a Calendar have a wall clock that the test can advance by years, so that certificates and backups age.
//
// # Faults
//
//	                               in the test's process       processes
//	Member.Kill                    Faults                      always
//	Member.Pause                   Faults; blocks every actor  always
//	Partition, Isolate, SlowLink   Faults                      Faults; needs Linux and root, or the test is skipped
//	DropClients, LimitDisk         not supported               the same
//	CutPower                       not supported               PowerFailures; needs Linux, root and mkfs.ext4, or the test is skipped
//	Member.Disk: Hang, Slow        Faults                      not supported
//	DNS: Set, Hang, Fail, Slow     Options.DNS                 not supported
//
// Kill also discards unsynced data if the data is in memory. For a process, only [Ensemble.CutPower] does. After a failed test, the data of
// such a process is in the image data.ext4 in its directory. A [Proxy] injects faults between a client and any server, and
// [NewFrameProxy] lets a test change or drop single frames. A [Wire] is a client that sends only the test's own frames.
//
// [Member.Freeze] and [Member.CutOff] combine these faults into the failure of a machine, and its return.
//
// # Separate hosts and power failures
//
// With separate hosts, each process has its own network and mount namespace, owned by one thread of the test's process, and a TUN device
// whose packets that process forwards. This needs no iptables, bridges, ip command or netem, which minimal systems lack, but passes every
// packet through user space. A small disk is a mount that only one server sees. Namespaces, mounts and servers disappear with the test's
// process, even after SIGKILL.
//
// For power failures, each data directory is an ext4 image on a loop device. CutPower sends SIGKILL, shuts the file system down without
// flushing its journal, and mounts it again, so the binary and its system calls are the real ones. Any fsync commits ext4's whole journal,
// so a missing fsync of a directory can go unnoticed, and no sector is torn. The disk in memory, in server/tests/kill and the simulation,
// covers both.
package servertest
