// Package client is a Go client for Troupe and for ZooKeeper 3.6 and later. Package recipes builds locks, elections, service discovery and
// caches on it, and package clienttest runs an ensemble inside a test. `troupe help go-client` prints the manual.
//
//	conn, err := client.Dial(ctx, "zk1,zk2,zk3/myapp", client.Options{})
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	data, stat, err := conn.Get(ctx, "/config")
//
// # Connections and sessions
//
// A [Conn] lives as long as the program, and has one session at a time. A [Client] is one session. When its connection breaks, it resolves
// the servers' names again, resumes the session on another server, and restores its credentials and watches. A session ends once, and its
// ephemeral nodes end with it. The Conn then opens a new session, but no call is ever retried across that boundary.
//
// A client that cannot reach a server is not notified that its session has expired. It therefore ends the session by its own clock, shortly
// before the timeout, with an error that wraps [ErrSessionExpired]. [Client.Context] and [Client.Done] report the end. A server that is cut
// off from its leader still replies for a while, so code that needs mutual exclusion must also hold a [Client.Lease], as the recipes do.
// [Options.KeepSession] turns the client's own clock off.
//
// With Options.TLS the connections are encrypted, and with Options.SASL the client authenticates before it sends anything else. A server
// that is incompatible with these settings is skipped. If all are, the error names the setting to change.
//
// # Requests
//
// Requests are sent and answered in the order in which they are made. Any number of goroutines may share a session, and their requests are
// pipelined. [Client.Send] queues a request without waiting for its reply.
//
// When a connection breaks, the requests without a reply fail with [ErrConnectionLoss]. [OutcomeOf] reports whether a write was done,
// was not sent, or may have been applied. Requests that are made without a connection wait for the next one, until every server has been
// tried. A Conn retries reads by itself. [Client.Retry], [Client.CreateProtected] and [Client.DeleteGuaranteed] retry writes safely.
//
// ChildrenPage, Walk, Usage and DeleteTree handle trees of any size. Troupe runs them in short steps. Other servers close the connection
// at the first such request, so requests in flight fail with ErrConnectionLoss. The client remembers that, and then uses standard requests.
//
// # Watches
//
// [Conn.Watch] and [Client.Watch] return an iterator for each caller, which reports every change or asks the caller to read again.
//
// The methods whose names end in W, and AddWatch, report to Options.OnEvent instead. Events arrive there in the order in which the server
// sent them, and OnEvent has returned before any call returns that the server answered after the event.
package client
