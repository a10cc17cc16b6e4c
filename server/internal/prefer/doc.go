// Package prefer is the server's part of leader.prefer. It matches the entries of that key against a member, and lets operators' commands
// postpone the transfer to a preferred member. The leader decides on the transfer in cluster/zab/leader_preference.go.
package prefer
