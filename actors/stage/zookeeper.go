package stage

import "github.com/troupekeeper/troupe/messages"

// ZooKeeper describes the ZooKeeper ensemble that this server follows.
type ZooKeeper struct {
	// Server is the server id used as the prefix of new session ids. No server of that ensemble has this id.
	Server messages.ServerID
	// Compare checks after each transaction that the tree matches ZooKeeper's.
	Compare TreeComparison
	// Differ is called once if the trees differ. It may be called from any goroutine.
	Differ func(error)
}

// TreeComparison compares the tree with another server's. Before is called before each transaction is applied, and After afterward. An
// error from After means that the trees differ, so this tree must no longer be served to clients.
type TreeComparison interface {
	Before(h *messages.TxnHeader, body messages.TxnBody)
	After() error
}
