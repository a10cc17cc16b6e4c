// Package startup decides what a server does with the files that it finds. It performs no I/O.
//
// A member votes only if its files pass their checks now. Otherwise it changes nothing, so that a doubt ends with its cause, and it takes
// a new directory id before it gives anything up. The way in which it has joined matters only for a directory without a history.
package startup
