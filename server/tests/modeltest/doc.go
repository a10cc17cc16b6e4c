// Package modeltest connects the tests of real servers to the model in cluster/guarantees. It is a test kit that server/tests/chaos and
// server/tests/kill share.
//
// The model needs the bytes of every client connection and the committed transactions. A [Recorder] supplies the first from the connections
// that it dials, and the second from the servers' log files ([Logs]). A [Session] is a client that sends any request and reconnects only
// when the test calls it to.
//
// The model notices lost state only in replies, so a test must read the tree after the last fault.
//
// The logs give the order of the transactions, so no search for a linearization is needed. They are read continually, because the servers
// purge them as usual. The change feed would be simpler to read, but ZooKeeper has none, and it would depend on a running member.
package modeltest
