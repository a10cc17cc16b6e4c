package recipes

import "errors"

// Causes of the end of a Hold, as context.Cause returns them. If the session ends first, the cause is the session's, such as
// client.ErrSessionExpired or client.ErrClosed.
var (
	// ErrReleased means that the program released the hold.
	ErrReleased = errors.New("the hold was released")
	// ErrNodeDeleted means that another client or an operator deleted the node of a holder, of a waiter or of a queue's Item.
	ErrNodeDeleted = errors.New("the participant's node was deleted")
)

// Errors of locks, semaphores and elections. Test for them with errors.Is.
var (
	// ErrLost means that the hold ended while Run's function was running. The error also wraps the cause.
	ErrLost = errors.New("the hold was lost")
	// ErrLocked means that TryLock, TryRLock or TryAcquire would have had to wait.
	ErrLocked = errors.New("the lock is held by another participant")
	// ErrNoHolder means that the lock is free, or that the election has no leader.
	ErrNoHolder = errors.New("there is no holder")
	// ErrNested means that the context passed to an acquisition comes from a hold on the same lock, which would wait for itself.
	ErrNested = errors.New("the caller already holds this lock")
	// ErrLayout means that the path is also used by a recipe or client library that does not see this participant's nodes.
	ErrLayout = errors.New("the path is in use with an incompatible node layout")
	// ErrSequenceOverflow means that the path's 32-bit counter for sequential nodes is exhausted, so participants cannot be ordered.
	ErrSequenceOverflow = errors.New("the sequence numbers of the path are exhausted")
	// ErrLimitMismatch means that a semaphore's stored number of leases differs from the caller's.
	ErrLimitMismatch = errors.New("the semaphore has a different number of leases")
)
