// Package subtree copies, compares, exports and deletes a node with its descendants, for the shell, the console and other programs. It
// accesses servers only through server/client, as the logged-in user, so it also works with ZooKeeper.
//
// A Source provides nodes. It is either a Place in an ensemble or a File written by Export. Compare determines what a source would
// change at a destination, and Apply makes exactly those changes. Nodes that other clients have changed in between are left alone and
// reported.
//
// Ephemeral nodes belong to sessions. They are counted but never recreated. QueryWords has the search criteria that the shell and the
// console share.
package subtree
