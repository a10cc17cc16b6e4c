package link

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// SASL lets servers authenticate to each other before the first message of a link, with or without TLS. It is enabled in three rolling
// steps: all servers accept it, then all authenticate with it, then all require it.
//
// The dialer sends saslGreeting, and both sides then exchange tokens. A token is a 32-bit length (-1 for the null token) followed by
// that many bytes. The acceptor precedes each of its tokens with one byte that gives the state of the exchange.
type SASL struct {
	Server sasl.Mechanism // authenticates incoming connections
	Client sasl.Mechanism // authenticates this server when it dials; nil means that it dials without SASL
	// Required rejects incoming connections that do not use SASL.
	Required bool
	// Admit returns an error if an authenticated user is not allowed to connect as a member. If Admit is nil, every authenticated user is
	// allowed. It may be called on any goroutine.
	Admit func(user string) error
}

// saslGreeting starts the SASL exchange. It is long enough to make a server without SASL respond immediately instead of waiting for
// more bytes, and no frame starts with the same bytes.
const saslGreeting = "SASL Troupe1"

// States of an exchange.
const (
	saslContinue byte = '+'
	saslDone     byte = '='
	saslRefused  byte = '!' // the token is the reason
)

const maxSASLTokenSize = 64 << 10

// dial authenticates this server to the server that it has dialed.
func (s *SASL) dial(ctx context.Context, address string, conn net.Conn) error {
	if s == nil || s.Client == nil {
		return nil
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	deadline, _ := ctx.Deadline()
	_ = conn.SetDeadline(deadline)
	if err := s.authenticate(host, conn); err != nil {
		return fmt.Errorf("SASL: %w", err)
	}
	return conn.SetDeadline(time.Time{})
}

func (s *SASL) authenticate(host string, conn net.Conn) error {
	greeting := []byte(saslGreeting)
	return sasl.Authenticate(s.Client, host, func(token []byte) ([]byte, bool, error) {
		if _, err := conn.Write(appendToken(greeting, token)); err != nil {
			return nil, false, err
		}
		greeting = nil
		state, next, err := readSASLReply(conn)
		return next, state == saslDone, err
	})
}

func appendToken(out, token []byte) []byte {
	length := int32(len(token))
	if token == nil {
		length = -1
	}
	return append(binary.BigEndian.AppendUint32(out, uint32(length)), token...)
}

func readToken(r io.Reader) ([]byte, error) {
	var length int32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil || length == -1 {
		return nil, err
	}
	if length < 0 || length > maxSASLTokenSize {
		return nil, fmt.Errorf("invalid SASL token length: %d bytes", uint32(length))
	}
	token := make([]byte, length)
	_, err := io.ReadFull(r, token)
	return token, err
}

func readSASLReply(r io.Reader) (state byte, token []byte, err error) {
	var first [1]byte
	if _, err := io.ReadFull(r, first[:]); err != nil {
		return 0, nil, err
	}
	switch state = first[0]; state {
	case saslContinue, saslDone, saslRefused:
	default:
		return 0, nil, errors.New("the other side does not accept SASL: set quorum.auth.enableSasl=true on all servers before setting " +
			"quorum.auth.learnerRequireSasl=true on any")
	}
	token, err = readToken(r)
	if state == saslRefused && err == nil {
		err = fmt.Errorf("the other side %w this server: %.500s", ErrRejected, token)
	}
	return state, token, err
}

// acceptPlain is the handshake of an accepted connection without TLS; see engine.Negotiate.
func (s *SASL) acceptPlain(wire net.Conn, _ byte) (*tls.Conn, []byte, error) {
	unread, err := s.accept(wire)
	return nil, unread, err
}

// accept authenticates the dialer. If the dialer does not use SASL and need not, it returns the bytes that it has read to find that out.
func (s *SASL) accept(conn net.Conn) (unread []byte, err error) {
	if s == nil {
		return nil, nil
	}
	first := make([]byte, len(saslGreeting))
	n, err := io.ReadFull(conn, first)
	switch {
	case err != nil && !errors.Is(err, io.ErrUnexpectedEOF):
		return nil, err
	case string(first) == saslGreeting:
		return nil, s.check(conn)
	case s.Required:
		const reason = "SASL authentication is required (quorum.auth.serverRequireSasl=true): set quorum.auth.learnerRequireSasl=true on the " +
			"connecting server"
		refusal, _ := pack.Encode(nil, &messages.HelloRefused{Reason: reason}) // cannot fail
		_, _ = conn.Write(refusal)
		return nil, errors.New("rejected the connecting server: " + reason)
	}
	return first[:n], nil
}

func (s *SASL) check(conn net.Conn) error {
	e, err := s.Server.Start("")
	if err != nil {
		return rejectSASL(conn, err)
	}
	for range sasl.MaxSteps - 1 {
		token, err := readToken(conn)
		if err != nil {
			return err
		}
		reply, done, err := e.Step(token)
		if err == nil && done && s.Admit != nil {
			err = s.Admit(e.User())
		}
		if err != nil {
			return rejectSASL(conn, err)
		}
		state := saslContinue
		if done {
			state = saslDone
		}
		if _, err := conn.Write(appendToken([]byte{state}, reply)); err != nil || done {
			return err
		}
	}
	return rejectSASL(conn, errors.New("too many steps in the SASL exchange"))
}

// rejectSASL sends the reason to the dialer, and returns the error for this side.
func rejectSASL(conn net.Conn, reason error) error {
	_, _ = conn.Write(appendToken([]byte{saslRefused}, []byte(reason.Error())))
	return fmt.Errorf("rejected the connecting server: %w", reason)
}

// beginsAsSASL reports whether a connection to a server without SASL starts with saslGreeting. The first bytes may arrive one by one.
func (l *Stream) beginsAsSASL(chunk []byte) bool {
	const mark = 4
	return len(l.in) < mark && len(l.in)+len(chunk) >= mark && string(slices.Concat(l.in, chunk[:mark-len(l.in)])) == saslGreeting[:mark]
}

var errSASLDisabled = errors.New("the other side uses SASL, but this server does not accept it: quorum.auth.enableSasl must be the same " +
	"on all servers")
