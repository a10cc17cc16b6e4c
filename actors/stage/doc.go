// Package stage defines what all stages of a pipeline share: the environment that a stage is created with (Env), the addresses of its
// neighbors (Links), the server's role (Role) and settings (Options), and the control messages that stages exchange in addition to
// requests and transactions.
//
// Stages know each other only through Links and messages, so this package imports none of them. A stage's environment does not change
// during its lifetime, except through Relink.
//
// The package also defines two orders that several stages keep together: that of the answer to a reconnect (handshake.go), and that of a
// rejected write (rejection.go).
package stage
