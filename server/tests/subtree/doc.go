// Package subtree tests server/tool/subtree against running servers.
package subtree
