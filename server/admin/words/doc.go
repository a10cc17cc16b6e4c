// Package words implements the commands that an operator can run on a server: ZooKeeper's four-letter words and AdminServer commands,
// with the same fields and text, and Troupe's own.
//
// A command receives its arguments and an Environment, which gives access to the server. Its result is formatted as text or JSON. To
// add a command, define a command value with its Info and run function, and list it in command.go.
//
// Tools parse the fields, keys and text, so they must stay stable; testdata records all of them, in the formats of ZooKeeper 3.8. A command
// waits only a bounded time for an actor's reply, and changes nothing except counters, the trace mask and the leader.
package words
