// Package testinput keeps Go's test cache correct for Troupe's tests that start other programs.
//
// Go repeats a cached pass while the test binary is unchanged, as are the environment variables and the module's files that the test
// process has read. It does not see the sources of a program that a test builds, a program of the machine, or a random seed. [Build]
// shows it the sources. A test that depends on anything else that Go cannot see calls [Uncached].
//
// The package imports only the standard library, so the client's tests can use it.
package testinput
