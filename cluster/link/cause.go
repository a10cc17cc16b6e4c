package link

import (
	"errors"
	"syscall"
)

// DownCause classifies the end of a link. The owner decides by the cause, and uses the reason only for logs and status.
type DownCause uint8

const (
	// DownOther is any other end, including Close and a connection that the other side has closed or reset.
	DownOther DownCause = iota
	// DownRejected means that one side refused the link during the handshake (ErrRejected).
	DownRejected
	// DownSilent means that nothing has arrived for longer than Options.SilenceLimit.
	DownSilent
	// DownTimedOut means that the kernel gave up the connection because the other side acknowledged nothing.
	DownTimedOut
	// DownConnectionRefused means that the kernel reported ECONNREFUSED. For a link that never came up, no process listens at the address.
	// For a link that was up, it is a timeout: the kernel reports the last ICMP error, which came from a firewall that rejects packets.
	DownConnectionRefused
)

// errSilent is part of the error of a link whose silence limit has expired.
var errSilent = errors.New("has been silent")

// causeOf returns the cause for the error that ends a link. The error is nil if the other side has closed the connection.
func causeOf(err error) DownCause {
	switch {
	case errors.Is(err, ErrRejected):
		return DownRejected
	case errors.Is(err, errSilent):
		return DownSilent
	case errors.Is(err, syscall.ETIMEDOUT):
		return DownTimedOut
	case errors.Is(err, syscall.ECONNREFUSED):
		return DownConnectionRefused
	}
	return DownOther
}
