// Command first is the example from the manual page custom-actors: a server that rejects all writes at and below a path.
package main
