// Package shelltest starts an in-process server for tests of the shell and its commands. The server listens on a free loopback port,
// writes no files and stops when the test ends.
package shelltest
