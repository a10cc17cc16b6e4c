// Package freeport allocates loopback ports for servers that run concurrently, in one process or in several. Reserve returns ports and
// a function that releases them. Until then no other caller gets the same ports, even while no server is listening on them.
package freeport
