// Package tests contains only tests. They run every kind of load through a proxy that injects known delays, stalls and errors, and
// compare the saved report with what the proxy counted.
//
// The generator sees a request earlier than the proxy does, and its reply later. The proxy's times are therefore lower bounds for the
// report on a machine of any speed.
package tests
