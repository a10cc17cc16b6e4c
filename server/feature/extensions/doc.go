// Package extensions reports the recorded codecs that a server lacks, finds out whether all voters have a new codec, and provides the admin
// route that retires one. The leader writes the records, and the pipeline enforces them; see actors/custom/codec_record.go.
//
// The package also serves the change feed, and skips the failing batch of a durable consumer. Any member forwards a skip to the leader,
// which runs the consumers and checks that the named commit still belongs to the failing batch.
package extensions
