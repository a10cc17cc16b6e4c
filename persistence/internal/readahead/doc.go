// Package readahead lets one goroutine read and decode data while another goroutine consumes the earlier results.
//
// The caller provides a function that fills a batch, and receives the batches in order. The result does not depend on goroutine
// scheduling, so recovery from the same disk is reproducible.
package readahead
