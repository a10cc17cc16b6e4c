// Package consumers provides the admin route that skips the failing batch of a durable consumer. Any member forwards the request to the
// leader, which runs the consumers and checks that the named commit still belongs to the failing batch.
package consumers
