// Package bottleneck fetches the servers' own diagnosis, which troupe status --actors also shows. It has no rules of its own.
package bottleneck
