package wire

import (
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/troupekeeper/troupe/server/client"
)

// Neither Troupe nor ZooKeeper sends a reason when a connection limit is reached: both accept the connection and close it. The evidence for
// a limit is that the same server has accepted other connections with the same settings.

// ConnLimitRemedy is the advice for lifting the limit of connections per client address.
const ConnLimitRemedy = "start Troupe with `--set maxClientCnxns=0`, or add maxClientCnxns=0 to ZooKeeper's zoo.cfg and restart it"

// ClosedByConnLimit reports whether err means that the server closed the connection. Timing decides whether the client sees the end of the
// stream, a reset or a broken pipe.
func ClosedByConnLimit(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) ||
		errors.Is(err, client.ErrClosedByServer)
}

// ExplainConnLimit adds the number of the refused connection and the remedy to an error from opening a session. The server had accepted
// open connections, of the wanted connections that the run needs to that server. A wanted of 0 means unknown. Errors that are not Closed
// are returned unchanged.
func ExplainConnLimit(err error, server string, open, wanted int) error {
	which := fmt.Sprintf("connection %d", open+1)
	if wanted > 0 {
		which += fmt.Sprintf(" of %d", wanted)
	}
	switch {
	case !ClosedByConnLimit(err):
		return err
	case open == 0: // the cause is unknown, and err lists the possible ones
		return fmt.Errorf("%s was refused: %w", which, err)
	}
	return &refusal{cause: err, text: fmt.Sprintf("%s to %s was refused: the server accepted only %d, "+
		"probably because of its limit per client address (maxClientCnxns, 60 by default); %s", which, server, open, ConnLimitRemedy)}
}

// refusal replaces the text of its cause, which lists explanations that the accepted connections rule out.
type refusal struct {
	cause error
	text  string
}

func (r *refusal) Error() string { return r.text }
func (r *refusal) Unwrap() error { return r.cause }
