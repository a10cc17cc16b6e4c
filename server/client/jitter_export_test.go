package client

import "time"

// WithJitter returns options whose clients take their random delays from j. Nil means the default source.
func WithJitter(o Options, j func(n time.Duration) time.Duration) Options {
	o.jitter = j
	return o
}
