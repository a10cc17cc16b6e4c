// Package admin gives operators access to a running server: commands over HTTP and as four-letter words, Prometheus metrics, and the
// routes of the features, none of which it imports.
//
// It handles HTTP requests on the configured ports, and four-letter words that client connections forward to it. The commands
// themselves are implemented in package words.
//
// These front ends run outside the request pipeline. A slow command returns an error to the operator and does not delay clients.
package admin
