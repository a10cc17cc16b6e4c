// Package admin gives operators access to a running server: the commands of package words, over HTTP and as four-letter words, Prometheus
// metrics, and the routes of the features, none of which it imports. Client connections forward four-letter words to it.
//
// These front ends run outside the request pipeline. A slow command returns an error to the operator and does not delay clients.
package admin
