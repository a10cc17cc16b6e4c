// Package ensemble implements `troupe ensemble`, which runs a local ensemble with one process and one directory per server, shows the
// state of the servers, and lets the user kill, stop, pause and restart them.
package ensemble
