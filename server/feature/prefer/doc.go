// Package prefer is the server's part of leader.prefer. It matches the entries of that key against a member, lets operators' commands
// postpone the transfer to a preferred member, and asks that member whether it can lead. The leader decides on the transfer in
// cluster/zab/leader_preference.go.
package prefer
