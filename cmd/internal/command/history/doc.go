// Package history implements `troupe history`, which lists a node's past values, and `troupe undelete`, which restores a deleted
// subtree.
package history
