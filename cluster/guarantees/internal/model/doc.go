// Package model is a complete, sequential model of the service: a tree of nodes, the result of each operation on it, and the watches of a
// connection. Package guarantees replays a history through it.
//
// The model follows ZooKeeper's protocol and the manual, and prefers plain code to speed. It must stay independent of the server, so it
// imports only the message types and the wire format; a test enforces that.
//
// Tree.Write and Tree.Read compute a result and change nothing. Only Tree.Apply changes the tree.
//
// The model does not compute the results of reconfig, deleteContainer, a check outside a multi, or Troupe's own operations. It also does
// not know the contents of /zookeeper/config, which a server writes without a transaction.
package model
