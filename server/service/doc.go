// Package service gives a custom stage the ordinary Go client, connected to its own server inside the process. The connection needs no
// port, certificate or login.
//
// [Run] turns a function into a stage without a hook point, which runs on every member or only on the leader. [Dial] connects any other
// stage, such as an actor. [State] creates a node that clients cannot change.
//
// The sessions of a connection belong to one instance of the stage. When that instance stops or fails, the server cuts the connection
// and closes the sessions, even if the stage's code is blocked. A write of that instance is either executed before the first request of
// the next instance, or not at all. If the stage runs only on the leader, this also holds across members.
//
// The manual page custom-actors has an example.
package service
