// Package output writes lines, such as a server's log, to a destination that may hang, disappear or run out of space. Any goroutine may
// write, and the lines keep their order.
//
// A write never waits for the destination. If lines have to be dropped, a notice takes their place as soon as the destination accepts
// writes again.
package output
