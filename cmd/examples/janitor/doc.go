// Command janitor is a server with a service that deletes the finished jobs below /jobs, and records the last of them in a state node
// that clients cannot change. The service runs only on the leader, and uses the Go client inside the process.
package main
