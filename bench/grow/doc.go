// Package grow measures how the cost of operations scales with the number of connections, znodes, children, watches and servers, and
// with the value size.
//
// The caller specifies the subjects (the servers under test) and the maximum size for each curve, and receives the results for each
// point.
//
// Each curve varies one parameter and keeps the others fixed, so a server that scales well produces flat lines. If a subject fails or
// times out, its current curve ends, a note records the reason, and the other curves are still measured.
package grow
