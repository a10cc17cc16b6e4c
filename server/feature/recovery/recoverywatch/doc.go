// Package recoverywatch is the feature that runs the service behind troupe recover, and its background task, on an ensemble member.
package recoverywatch
