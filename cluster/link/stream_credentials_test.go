package link

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// relay passes the output of one side of a link to the other.
func relay(from, to *Stream) error {
	out := from.Take()
	sent := bytes.Clone(out)
	from.Wrote(out)
	_, err := to.Bytes(sent)
	return err
}

func wantUnsupported(t *testing.T, err error, server messages.ServerID) {
	t.Helper()
	if want := messages.UnsupportedRelease(server, "").Error(); !errors.Is(err, ErrRejected) || !strings.Contains(err.Error(), want) {
		t.Errorf("the link ends with %v, want a refusal with %q", err, want)
	}
}

func TestDialerOfAnUnsupportedReleaseIsRefused(t *testing.T) {
	gate := tokenGate{id: 2}
	for name, c := range map[string]struct {
		purpose messages.Purpose
		flags   uint64
		gate    Gate
		refused bool
	}{
		"an election without credentials": {messages.ForElection, 0, nil, true},
		"a learner without credentials":   {messages.ForLearning, 0, nil, true},
		"a detector without renewals":     {messages.ForElection, HeartbeatFlag, gate, true},
		"a detector with renewals":        {messages.ForElection, HeartbeatFlag | RenewalFlag, gate, false},
		"no detector":                     {messages.ForElection, 0, gate, false},
		"a learner's flag in that bit":    {messages.ForLearning, HeartbeatFlag, gate, false},
		"a call":                          {messages.ForCalls, 0, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			dialer := NewDialledStream(messages.Hello{Purpose: c.purpose, From: 2, To: 1, Incarnation: 7 | c.flags}, Options{}, c.gate)
			if err := relay(dialer, leaderWithToken("")); c.refused {
				wantUnsupported(t, err, 2)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestDialedServerWithoutCredentials(t *testing.T) {
	for _, purpose := range []messages.Purpose{messages.ForElection, messages.ForLearning} {
		for _, incarnation := range []uint64{CandidateIncarnation, 7 << 20} {
			dialer := NewDialledStream(messages.Hello{Purpose: purpose, From: 2, To: 1}, Options{}, tokenGate{id: 2})
			acceptor := NewAcceptedStream(1, incarnation, Options{})
			if err := relay(dialer, acceptor); err != nil {
				t.Fatal(err)
			}
			if _, err := acceptor.Adopted(); err != nil {
				t.Fatal(err)
			}
			if err := relay(acceptor, dialer); purpose != messages.ForElection || incarnation != CandidateIncarnation {
				wantUnsupported(t, err, 1)
			} else if err != nil {
				t.Errorf("a candidate is refused, so it cannot learn the members: %v", err)
			}
		}
	}
}
