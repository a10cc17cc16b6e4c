// Package backups is the feature that runs a server's backup service, backup schedule and restore service.
package backups
