// Package leadercall carries a call to the leader across a change of leader. It is only for calls that are safe to repeat.
package leadercall
