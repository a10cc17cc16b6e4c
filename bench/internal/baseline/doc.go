// Package baseline measures the limits of this machine without a coordination service: the speed of an echo server, the speed of a
// "bare" server that does the minimum work needed to reply correctly, and the time the disk takes to make a record durable.
//
// The caller supplies a directory on the disk of interest and the keyspace of a run. The package returns the addresses of the two
// servers, for use as load targets, and the fdatasync latency.
//
// Both servers listen only on the loopback interface. They trust their input and are not meant for real use. The load generator checks
// their replies like those of any other server.
package baseline
