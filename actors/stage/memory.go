package stage

import (
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// ErrMemoryLimit describes why prep rejects a write that would grow the tree.
var ErrMemoryLimit = errors.New("the tree has reached its memory limit")

// memoryRejection marks a rejection by the memory limit. Its stage is not a valid id of a custom stage.
var memoryRejection = messages.Rejection{
	Stage: "prep (memory limit)", Reason: "the tree is full; delete nodes, or raise maxTreeMemory on the servers",
}

// RejectForMemory turns a completion with the code ErrOutOfMemory into one with ErrQuotaExceeded and a reason. Members exchange that form,
// and the client's member then chooses a code, because no ZooKeeper client knows the first.
func RejectForMemory(c *messages.Completion) {
	*c = withCode(c, messages.ErrQuotaExceeded)
	c.Rejection = &memoryRejection
}

// RejectedForMemory reports whether RejectForMemory has produced c. If so, it also returns c with the code ErrOutOfMemory.
func RejectedForMemory(c *messages.Completion) (forKeeper messages.Completion, ok bool) {
	if c.Rejection == nil || c.Rejection.Stage != memoryRejection.Stage {
		return messages.Completion{}, false
	}
	return withCode(c, messages.ErrOutOfMemory), true
}

// withCode returns a copy of a failed completion with another error code, which also replaces the code of a multi's failed operation.
func withCode(c *messages.Completion, code messages.ErrCode) messages.Completion {
	changed := *c
	changed.Err, changed.Results = code, slices.Clone(c.Results)
	if i := slices.Index(c.Results, c.Err); i >= 0 {
		changed.Results[i] = code
	}
	return changed
}
