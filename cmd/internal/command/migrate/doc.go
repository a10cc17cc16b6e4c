// Package migrate implements the commands for migrating from ZooKeeper to Troupe and back: import, takeover, export and compare.
package migrate
