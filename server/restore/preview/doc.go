// Package preview compares the live tree with a backup for full and subtree restores, and describes, node by node, what a restore would
// change. The description is bounded whatever the number of nodes and the size of their values.
package preview
