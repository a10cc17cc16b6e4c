// Package chaos checks that an ensemble keeps its guarantees while its members crash, freeze, lose their disks and are partitioned.
// It runs real processes of Troupe or of ZooKeeper, and observes them from outside.
//
//	go test ./server/tests/chaos -run '^TestChaos$' -duration 10m -servers 5 -observers 1 -seed 7 -timeout 30m
//	go test ./server/tests/chaos -run Chaos -v -target zookeeper
//	go test ./server/tests/chaos -run LeaderKilled -kills 20 -v -binary /usr/bin/troupe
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
// TestDamageHeals damages each kind of file in each way, on a leader and a follower of an ensemble from troupe init, running and stopped
// (L6). By default it checks two of those rows.
//
// TestPanicChaos runs the clients of TestChaos while each kind of actor panics on a random member. The clients of the other members must
// stay connected (F3). It runs only at full size, and its servers are the test binary, which can inject the panics.
//
// TestLockSafety checks the Go client's locks, queue, discovery and watched values instead of the servers, with contenders in processes of
// their own. It runs only with the flag -lock-rounds, on either target; see server/tests/locktest.
//
// A failure reports the violations, the seed and the faults so far. No server outlives the test process. Outages are measured by writers
// with fixed intervals and no backoff, so that the result reflects the servers and not the client.
//
// Both targets run with the same zoo.cfg, which checks the tests' assumptions about the protocol against the original. Guarantees that
// ZooKeeper lacks are enforced only against Troupe (strict in target_test.go).
//
// The servers come from server/servertest. Network faults and small disks need its separate hosts, and are omitted without Linux and root.
// So are power failures, which discard unsynced data and also need mkfs.ext4. ZooKeeper gets none, because it does not sync all its files.
// The tests run concurrently, so select a single one with -run to measure its times.
//
// # Profiles
//
//	go test ./server/tests/chaos -run '^TestChaos$' -profile production -tick 400ms
//
// With -profile production, the servers run from the output of troupe init, and the clients use TLS and log in; see server/servertest.
// The servers keep the shipped timing unless -tick is set. Set it for TestChaos, whose faults end before members with the shipped timing
// give up a silent peer. The flag applies to TestChaos, TestStandaloneChaos, TestLeaderKilled, TestSilentLeader,
// TestSessionsOverLeaderChanges, TestRollingUpgrade and TestDowngradeAfterKeeperWrites. The tests in shipped_test.go always use that
// profile and the shipped timing, and all other tests use the plain profile.
//
// # The goals for failed machines
//
//	go test ./server/tests/chaos -run '^TestMachineFailures$' -failures 50 -v -timeout 30m
//	go test ./server/tests/chaos -run '^TestSoak$' -soak 30m -v -timeout 90m
//
// These tests measure F4 with the production profile, the shipped timing and sessions of ten seconds. TestMachineFailures alternately
// freezes the leader and cuts it off. It requires a median pause below 1.5 s, a longest pause below 3 s, and that the other members keep
// 99 % of their connections. TestSoak holds conditions that must not be mistaken for a failure. It allows one election in each, and no
// disconnect of a follower's client. Its subtest busy runs first, and distant, slow-disk and cut-link then run concurrently.
//
// With only -long, both tests run briefly and check the writes, but not these goals. The suite failover in server/tests/interop checks that
// locks outlast the same failures.
//
// # Upgrades
//
// TestRollingUpgrade, TestDowngradeAfterKeeperWrites and TestUpgradePage need the binary of the last release, which -released names.
// TestUpgradePage needs the plain profile.
//
// # The model
//
// TestChaos passes the bytes of all client connections and the members' logs to the model in cluster/guarantees, which recomputes every
// reply and watch event (history_test.go). The test prints the number of checked cases of each guarantee, and fails if one has none. Faults
// start once each has a case. With -target zookeeper, violations of promises that only Troupe makes are counted and printed, and all others
// fail the test. That run shows that the model accepts ZooKeeper wherever Troupe promises no more than it does. TestLossNoticed shows that
// it reports writes that a power failure has destroyed.
//
// The clients only produce load. For Troupe, the seed also decides whether the servers have Keeper's operations and local sessions. Some
// seeds turn followerCommit off, also in TestLockSafety.
//
//   - Loaders send random requests of the whole API, with ACLs, quotas, TTL and container nodes and all kinds of watches (load_test.go).
//   - Reconnectors resume their session on the same or another member while a burst of writes is in flight (load_test.go).
//   - Watchers use the Go client, which restores their watches after a reconnect (watcher_test.go).
//   - Guests open sessions with several ephemeral nodes, move between members, and close or abandon the sessions (guest_test.go).
//   - Listers list the ephemeral nodes of the guests while those sessions close and expire (watcher_test.go).
//
// The test itself checks that no global session is lost unless it is abandoned, and that abandoned sessions expire. At the end, all members
// must have the same zxid and the same tree (view_test.go), and the model checks those reads too.
package chaos
