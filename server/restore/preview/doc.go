// Package preview describes, node by node, what a restore would change. Its size is bounded whatever the number of nodes and the size
// of their values.
package preview
