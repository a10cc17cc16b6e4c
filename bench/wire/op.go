package wire

import "fmt"

// Op is a type of request or event that the generator measures.
type Op uint8

// The operation types. OpConnect is the handshake that opens a session. OpEcho is a frame that an echo server returns unchanged.
// OpWatch is a get that sets a watch, OpEvent is the resulting event, and OpLastEvent is the last of the events that one write
// triggered. OpFirst is the first reply to a burst of requests. OpRecipe is any request sent by a recipe. OpHandOver, OpTake and
// OpBarrier are intervals that the recipes time.
const (
	OpGet Op = iota
	OpSet
	OpCreate
	OpDelete
	OpPing
	OpConnect
	OpClose
	OpEcho
	OpSync
	OpWatch
	OpEvent
	OpLastEvent
	OpExists
	OpChildren
	OpMulti
	OpCreateSequential
	OpRecipe
	OpHandOver
	OpTake
	OpBarrier
	OpFirst

	OpCount // the number of operation types
)

// opNames and opCodes are indexed by Op. The codes are the protocol's opcodes. Events have no opcode, and neither does OpConnect,
// because the handshake has no request header.
var (
	opNames = [OpCount]string{"get", "set", "create", "delete", "ping", "connect", "close", "echo", "sync", "watch", "event", "last event",
		"exists", "list", "multi", "create sequential", "request", "hand-over", "take", "barrier", "first answer"}
	opCodes = [OpCount]int32{4, 5, 1, 2, 11, 0, -11, 0, 9, 4, 0, 0, 3, 12, 14, 1, 0, 0, 0, 0, 0}
)

// String returns the name used in reports.
func (o Op) String() string {
	if o >= OpCount {
		return fmt.Sprintf("op(%d)", uint8(o))
	}
	return opNames[o]
}

// Code returns the protocol opcode, or 0 if the operation has none.
func (o Op) Code() int32 { return opCodes[o] }

// Answered reports whether the operation represents a reply, as opposed to a watch event or an interval that a load times itself.
func (o Op) Answered() bool {
	switch o {
	case OpEvent, OpLastEvent, OpHandOver, OpTake, OpBarrier, OpFirst:
		return false
	}
	return true
}
