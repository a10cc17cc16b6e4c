// Package e2e tests package subtree against running servers.
package e2e
