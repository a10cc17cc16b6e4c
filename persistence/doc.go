// Package persistence is the store: the state of one server on disk, and the way from there to a tree in memory.
//
// A Store opens and locks the data folder, Recover builds the tree from the newest whole snapshot and the log behind it, and the
// owner then appends to the log, applies to the tree, and writes snapshots now and then. A learner truncates its log or installs
// its leader's snapshot; a leader reads log and snapshots for its learners. What must always hold:
//
//   - Recover is the only way from files to a tree. It gives the tree of all acknowledged transactions, or an error that names file,
//     offset and remedy, and then nothing on disk was changed.
//   - Each step leaves a state from which a start recovers, wherever the power goes.
//   - What recovery needs is not purged.
//
// There is no clock, goroutine or random source here; the owner calls, and the call returns when it is done. FORMAT.md
// describes every byte on disk, DESIGN.md the rules for crashes and damage, and the reasons. The parts are packages of their own:
//
//	disk      the file system, real or in memory with crashes, and the errors for damage
//	txnlog    the transaction log
//	snapshot  the container of a snapshot
//	tree      nodes, sessions and ACLs in memory
//	watch     the table of watches
//	zookeeper the data of a ZooKeeper, to start with and to go back to
//	backup    backup files; its subpackages archive, select and encrypt them
//	bucket    object storage as a file system
//	history   the past values of nodes
//	disktest  the kit of tests that need a disk
package persistence
