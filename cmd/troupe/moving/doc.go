// Package moving implements the commands for migrating from ZooKeeper to Troupe and back: import, takeover, export and compare.
package moving
