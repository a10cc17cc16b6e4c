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
// # Start here
//
// Call [Dial] once, share the [Conn] between goroutines, and use its methods:
//
//   - Read: [Conn.Get], [Conn.Exists], [Conn.Children], [Conn.MultiRead], [Conn.Sync]
//   - Write: [Conn.Create], [Conn.CreateWith] (parents, ACL, TTL), [Conn.Set], [Conn.CompareAndSet], [Conn.Delete], [Conn.Multi]
//   - Watch: [Conn.Watch]
//   - Permissions: [Conn.ACL], [Conn.SetACL]
//   - Large trees: [Conn.ChildrenPage], [Conn.Walk], [Conn.DeleteTree]
//
// [Options] has the settings for TLS, credentials and logging. Test for errors such as [ErrNoNode] with errors.Is.
//
// # Failures
//
// When its connection breaks, a Conn resumes its session on another server and restores its credentials and watches. It retries reads. A
// write fails with [ErrConnectionLoss], and [OutcomeOf] reports whether it may have been applied.
//
// If no server replies for almost the session timeout, the session ends with [ErrSessionExpired], and its ephemeral nodes are lost. The
// Conn then opens a new session, on which watches continue. No other call is retried across that boundary.
//
// # Low-level API
//
// Most applications need nothing below this heading.
//
// A [Client] is one session. [Conn.Session] returns the current one, for building recipes with [Client.Context], [Client.Lease],
// [Client.CreateProtected] and [Client.DeleteGuaranteed]. [Connect] opens a session without a Conn. [Client.Send], [Call], [Record],
// [Secure] and [Prove] expose the wire protocol.
//
// The watches that report an [Event] to Options.OnEvent (GetW, ExistsW, ChildrenW and AddWatch) are deprecated in favor of [Conn.Watch].
//
// # Operator calls
//
// [Client.Config], [Client.Reconfig], [Client.Put], [Client.Usage], [DialOperator], [FourLetterWord] and [Feed] are for administration
// tools.
package client
