// Package backup implements `troupe backup`, which saves an ensemble's data to a file, inspects such a file, and restores it.
package backup
