package custom

import "github.com/troupekeeper/troupe/messages"

// Refuse is Reject without a reason.
func (i *Item) Refuse(code messages.ErrCode) { i.Reject(code, "") }

// Reject makes the request fail with the given code when the item is released; messages.ErrOK cancels an earlier rejection. Reject has no
// effect on a request that closes a session, or on a committed transaction. Rejecting a reply closes the connection, unless the stage has
// Spec.Values.
//
// The reason is one sentence. The shell, the console, the server's log and Troupe's Go client show it with the stage's id; other clients
// receive only the code. The reason is truncated to messages.MaxReasonBytes. It must not reveal data that the client may not read.
//
// Release the item that was rejected: the variable in `for _, item := range batch` is a copy. If the stage releases another copy, the
// server reports a failure and applies the FailurePolicy. The same holds for ReplaceData, ReplaceValue and EndBatch.
func (i *Item) Reject(code messages.ErrCode, reason string) {
	i.calls.expect(i.request != nil || code == messages.ErrOK, "Item.Reject cannot undo a transaction at AfterCommit: use BeforePrep")
	if code == messages.ErrOK {
		i.calls.expect(reason == "" || i.verdict != messages.ErrOK, "Item.Reject with ErrOK rejects nothing: pass an error code, or no reason")
		reason = ""
	}
	i.verdict, i.reason = code, reason
	i.calls.note(calledReject, code != messages.ErrOK)
}

// Reason returns the reason that was passed to Reject.
func (i *Item) Reason() string { return i.reason }

// Refused returns the code that the item is rejected with, or ErrOK.
func (i *Item) Refused() messages.ErrCode { return i.verdict }
