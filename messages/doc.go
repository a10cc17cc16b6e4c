// Package messages has the values that all other packages understand: what a transaction, a zxid, a path or a session is, and what
// stages and servers tell each other. It imports nothing of this module, decides nothing and does no I/O. A message is frozen once it
// has been sent.
//
// Within a server, with the order that receivers rely on:
//
//	Requests          connection → request → commit                    a connection's requests in their order
//	Requests          request → prep (the leader's, over a link)       writes and syncs, in session order
//	Proposals         prep → proposal → log, and the leader            consecutive zxids
//	Committed         the log, if the server runs alone; otherwise     consecutive zxids, durable
//	                  the leader or the learner → commit
//	Completions       prep or leader → commit                          by After, released when After is applied
//	Deliveries        commit → final                                   transactions by zxid; requests by session
//	Output            final → connection                               replies and events as the client must see them
//	Applied           final → prep, snapshotter                        rising zxids
//	DiskSpace         the log → prep                                   the latest counts
//	Connect           connection → request                             once a connection
//	SessionReady      final or request → connection                    before any reply to the session
//	SessionRefused    request → connection
//	Revalidate        request → session tracker; Revalidated back      per connection
//	Touch             connection → session tracker                     rising Now per session
//	SessionOpened     final → session tracker                          before its SessionClosed
//	SessionClosed     final → session tracker, request
//	UpgradeRefused    final → request                                  before the session's next UpgradeRefused
//	SessionsExpired   tracker of local sessions → request
//	ConnClosed        connection → request, final                      the last message of a connection
//	CloseConn         any stage → connection
//	FourLetterWord    connection → commands                            answered by an Output with Close
//	…Query, …Report   commands ↔ final, session tracker
//
// Between servers, over a link, which is FIFO or broken; package cluster/zab shows the conversation between a leader and a learner:
//
//	Hello                link ↔ link                                   first on a link, both ways
//	Notification         election peer ↔ election peer                 the newest counts
//	LearnerInfo …        learner ↔ learner handler                     one after the other, as listed in learner.go
//	Propose              leader → follower                             consecutive zxids, behind UpToDate
//	Ack                  follower's log → leader                       rising zxids, cumulative
//	Commit               leader → follower                             rising zxids, behind what it commits
//	Offer                leader → follower                             rising zxids, behind what it offers
//	Inform               leader → observer                             consecutive zxids
//	RemoteCompletions    prep → proposal → leader → learner → commit   before the commits of what was validated later
//	SyncRequests         prep → proposal → leader                      in their place among the proposals
//	Ping, Pong           leader ↔ learner                              rising beats
//	Touches              a learner's sessions → the leader's           with each answer to a heartbeat
//	Revalidate           request → leader → commit → final → session   the answer goes back over the leader
//	                     tracker
//	Reconnect            a learner's request → as Revalidate           behind the session's earlier requests
//	ReconnectVerdict     leader → learner → commit and request         before the completion of its barrier
//	SessionOwnership     session tracker → prep                        before the session's requests from there
//	TransferLeadership   leader → learner                              the last message of a term
//
// Package messages/jute is the clients' wire format, messages/pack that of servers, messages/msgpack the encoding beneath it.
package messages
