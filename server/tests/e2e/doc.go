// Package e2e tests complete servers, standalone and in ensembles, through the client protocol and the admin port. The servers run inside
// the test process. It also has the unit tests of the job findings in server/feature/monitor and of access.Filter.
//
// Tests that need separate processes are in server/tests/chaos and server/tests/kill. Tests with third-party clients are in
// server/tests/interop.
package e2e
