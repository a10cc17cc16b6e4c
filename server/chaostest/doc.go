// Package chaostest checks that an ensemble keeps its guarantees while its members crash, freeze, lose their disks and are partitioned.
// It runs real processes of Troupe or of ZooKeeper, and observes them from outside.
//
//	go test ./server/chaostest -run '^TestChaos$' -duration 10m -servers 5 -observers 1 -seed 7 -timeout 30m
//	go test ./server/chaostest -run Chaos -v -target zookeeper
//	go test ./server/chaostest -run LeaderKilled -kills 20 -v -binary /usr/bin/troupe
//
// TestChaos draws faults from a seed while many clients work, and checks everything at the end. TestStandaloneChaos does the same with
// one server. The other tests each cover one subject: TestLeaderKilled and TestSilentLeader measure how long no write is acknowledged,
// TestSessionsOverLeaderChanges holds idle sessions, TestReconfig replaces all members under load, and TestPowerAndDisk cuts the power
// and fills the disks. The flags are in flags_test.go. Without any of them, the tests use less load, fewer faults and smaller disks;
// -long selects the full size and changes nothing else.
//
// TestStatusIsTrue holds one fault at a time, and compares the health status, /readyz and /safe-to-stop of every member with probe writes
// and with the effect of a stop (L4). By default it checks only a healthy ensemble.
//
// TestPanicChaos runs the clients of TestChaos while each kind of actor panics on a random member. The clients of the other members must
// stay connected (F3). It runs only at full size, and its servers are the test binary, which can inject the panics.
//
// TestLockSafety checks the Go client's locks, queue, discovery and watched values instead of the servers, with contenders in processes of
// their own. It runs only with the flag -lock-rounds, on either target; see server/internal/locktest.
//
// A failure reports the violations, the seed and the faults so far. The checks use only what clients can see, and assume that a request
// without a reply may have taken effect or may do so later. No server outlives the test process.
//
// The servers come from server/servertest. Network faults and small disks need its separate hosts, and are omitted without Linux and root.
// The tests run concurrently, so select a single one with -run to measure its times.
//
// # Profiles
//
//	go test ./server/chaostest -run '^TestChaos$' -profile production -tick 400ms
//
// With -profile production, the servers run from the output of troupe init, and the clients use TLS and log in; see server/servertest.
// The servers keep the shipped timing unless -tick is set. Set it for TestChaos, whose faults end before members with the shipped timing
// give up a silent peer. The flag applies to TestChaos, TestStandaloneChaos, TestLeaderKilled, TestSilentLeader,
// TestSessionsOverLeaderChanges, TestRollingUpgrade and TestDowngradeAfterKeeperWrites. The tests in shipped_test.go always use that
// profile and the shipped timing, and all other tests use the plain profile.
//
// # Earlier releases
//
// TestRollingUpgrade and TestDowngradeAfterKeeperWrites run with the binary of any release, which -released names. The production profile
// needs 0.2 or later, because 0.1 has no troupe init. TestUpgradePage needs 0.1.
//
// # Guarantees
//
// The bytes of all client connections of TestChaos go to package cluster/guarantees, which checks G1 to G5 (history_test.go). The test
// prints the number of checked cases of each guarantee, and fails if one has none. Faults start once each has a case. With -target
// zookeeper, violations of promises that only Troupe makes are counted and printed, and all others fail the test. That run shows that
// the checks accept ZooKeeper wherever Troupe promises no more than it does.
//
// Three kinds of clients exist only to produce cases for these checks:
//
//   - Reconnectors resume their session on the same or another member while a burst of writes is in flight. They read the nodes
//     immediately, and again after a later write (reconnector_test.go).
//   - Watchers set data, exists and child watches on nodes that they all change (watcher_test.go).
//   - Listers list the ephemeral nodes of the guests while those sessions close and expire (watcher_test.go).
//
// # Models
//
// The other clients also compare their replies with a small model:
//
//   - Scribes write shared registers, with and without a version, and read them after a sync. A linearization must explain all
//     replies, including the rejections (register_test.go).
//   - Builders each own a directory, so they can predict every reply and the final nodes. They send creates, deletes, multis, and
//     bursts of which a prefix takes effect (builder_test.go).
//   - Drawers create sequential nodes in one directory. The numbers are unique and increase with time and zxid (drawer_test.go).
//   - Guests open sessions with several ephemeral nodes, move between members, and close or abandon the sessions. The nodes are
//     deleted with their session and not before (guest_test.go).
//
// No session may be lost unless it is abandoned. At the end, all members have the same zxid and the same tree (view_test.go).
package chaostest
