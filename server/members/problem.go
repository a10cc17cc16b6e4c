package members

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Problem describes why a member did not respond within the timeout. The result omits the member's id, which the caller adds.
func Problem(err error, timeout time.Duration) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("no response within %g s", timeout.Seconds())
	}
	text := err.Error()
	if _, dialed, ok := strings.Cut(text, "dial tcp"); ok { // package net repeats the operation
		return strings.Replace(strings.TrimLeft(dialed, ": "), ": connect: ", ": ", 1)
	}
	if rest, ok := strings.CutPrefix(text, "server "); ok {
		if _, why, ok := strings.Cut(rest, ": "); ok {
			return why
		}
	}
	return text
}
