package stage

import "github.com/troupekeeper/troupe/messages"

// ZooKeeper describes the ZooKeeper ensemble that this server follows.
type ZooKeeper struct {
	// Server is the server id used as the prefix of new session ids. No server of that ensemble has this id.
	Server messages.ServerID
	// Compare is used to check after each transaction that this server's tree matches ZooKeeper's tree.
	Compare TreeComparison
	// Differ is called once if the trees differ. It may be called from any goroutine.
	Differ func(error)
}

// TreeComparison compares this server's tree with another server's tree. The Before method is called before each transaction is
// applied, and the After method afterward. An error from After means that the trees differ, so this server's tree must no longer be
// served to clients.
type TreeComparison interface {
	Before(h *messages.TxnHeader, body messages.TxnBody)
	After() error
}
