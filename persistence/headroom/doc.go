// Package headroom determines how much memory the process may use, and divides the free part among the operations that build a second
// tree from stored data.
package headroom
