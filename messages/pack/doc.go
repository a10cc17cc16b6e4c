// Package pack is the format in which our servers talk to each other, and in which a mailbox can be recorded: one
// frame a message.
//
//	offset  size
//	0       2     version of this frame layout, Version
//	2       2     code of the message's type
//	4       4     length of the body in bytes
//	8       4     CRC32C (Castagnoli) of the first 8 bytes and the body
//	12      n     body
//
// All integers of the header are big-endian. The body is a msgpack array with the fields of the message in their
// order, as package msgpack writes them: integers in their shortest form; lists, buffers and pointers nil where the Go
// value is. A transaction body is what messages.EncodeTxn makes of it, and a Proposal travels as its origin, its request id and
// that encoding.
//
// The codes are fixed for ever:
//
//	 1 Request            20 Connect            50 FourLetterWord     81 CreateTxn
//	 2 Requests           21 SessionReady       51 WatchQuery         82 DeleteTxn
//	 3 Proposal           22 SessionRefused     52 WatchReport        83 SetDataTxn
//	 4 Proposals          23 CloseConn          53 WatchEntry         84 SetACLTxn
//	 5 Committed          24 ConnClosed         54 SessionQuery       85 CreateSessionTxn
//	 6 Completion         25 ConnIdentities     55 SessionReport      86 CloseSessionTxn
//	 7 Completions        26 Touch              56 BucketReport       87 MultiTxn
//	 8 Delivery           27 Revalidate
//	 9 Deliveries         28 Revalidated        70 Identity
//	10 Output             29 SessionOpened      71 ACL
//	11 Applied            30 SessionClosed      72 Stat
//	12 DiskSpace          31-34 (reserved)      73 TxnHeader
//	                      35 SessionInfo
//	                      36 UpgradeRefused
//	                      37 SessionsExpired
//
//	100 Hello             120 LearnerInfo       129 NewLeader          138 Touches
//	101 HelloRefused      121 LeaderInfo        130 NewLeaderAck       139 RemoteCompletions
//	102 KeepAlive         122 EpochAck          131 UpToDate           140 (reserved)
//	103 Vote              123 Truncate          132 Propose            141 SyncRequests
//	104 Notification      124 Truncated         133 Ack                142 SyncRequest
//	105 Elected           125 SnapBegin         134 Commit             143 SessionOwnership
//	106 Credentials       126 SnapChunk         135 Inform             144 TransferLeadership
//	107 Heartbeat         127 SnapCredit        136 Ping               145 ProposedMembers
//	108 HeartbeatAck      128 History           137 Pong               146 Followers
//	109 Suspicion                                                      150 HistoryCheck
//	110 LeaseRenewal
//	111 SessionTouch
//
//	151 RosterUpdate      152 RosterAck         153 DigestQuery        154 TreeDigest
//	155 DigestMismatch    156 MemberFeatures    157 SessionMoves       158 TokenProof
//	159 DiskWait          160 Offer             161 MemberList         162 Reconnect
//	163 ReconnectVerdict
//
//	200 Call              201 CallPart          202 CallCredit
//
// All others from 147 to 199 are kept for election and learners. A message whose fields change gets a new code and the old one stays
// what it was; Version changes only with the layout of the frame. A decoder takes exactly the fields that it knows.
//
// Nothing is trusted: a length allocates nothing before the bytes have come, a decoded message takes at most about
// sixteen times the memory of its frame, and whatever is wrong with a frame is an error that tells what, never a panic.
package pack
