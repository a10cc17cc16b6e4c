// Package cmdtest runs commands for the tests below cmd. The servers for these tests come from server/servertest, or for the shell
// from [StartServer].
//
//	r := cmdtest.Run(t, status.New(), "--json")                   // a cobra command in the test's process
//	r := cmdtest.Self(t, "status").Env("TROUPE_SERVER=zk1").Run() // the program as a process; see Main
//	p := cmdtest.Command(t, servertest.Binary(t), "cli").StartOnTerminal()
//	p.Stdout.Await(t, "(CONNECTED)")
//
// Every wait fails the test after servertest.Timeout, and processes are killed when the test ends.
package cmdtest
