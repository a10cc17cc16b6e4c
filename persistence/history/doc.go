// Package history reads a server's snapshots and transaction log to find a node's past values, who changed them, and the contents of a
// deleted subtree.
//
// It reads only the files on disk, while the server keeps serving. It searches backward and pauses between chunks. Lists and values are
// streamed, and package archive builds subtrees. The live node rules out the segments after its last change, and those before its creation
// if no ancestor has lost a child. A search by time overlooks a wrong clock only if the first timestamps of all segments stay in order.
//
// Store.Hold prevents the files from being purged during the read. Transactions that the server has not applied are ignored because they
// may never be committed. Files of other ensembles and abandoned branches are ignored too; see persistence/backup/lineage. A value or
// subtree is never reconstructed across missing transactions.
//
// Purging determines how far back the history reaches: the log starts before the oldest retained snapshot.
package history
