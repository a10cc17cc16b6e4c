// Package e2e tests complete servers, standalone and in ensembles, through the client protocol and the admin port. The servers run
// inside the test process. It also has the unit tests of jobs and visibility in server/internal, which have no test binary.
//
// Tests that need separate processes are in chaostest and killtest. Tests with third-party clients are in interop.
package e2e
