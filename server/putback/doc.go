// Package putback puts nodes back into a running ensemble with data, ACLs and times: a deleted subtree, or a subtree as a backup has it.
// Their counters continue above every value that a client can have seen.
// Sessions and their ephemerals stay, and watches fire as for any change.
//
// Each node is a request of its own, parents first, with some on the way at once. So clients are served meanwhile, and what was
// interrupted goes on when it is started again: nodes that are as they should be are passed over.
package putback
