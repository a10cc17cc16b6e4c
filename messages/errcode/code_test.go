package errcode

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

func TestMark(t *testing.T) {
	err := fmt.Errorf("read: %w", NoLeader.Mark(io.EOF))
	for target, want := range map[error]bool{
		io.EOF: true, NoLeader: true, NoLeader.Mark(io.ErrShortWrite): true, NotLeader: false, io.ErrShortWrite: false,
	} {
		if errors.Is(err, target) != want {
			t.Errorf("errors.Is(%v) is not %v", target, want)
		}
	}
	if err.Error() != "read: EOF" || Of(err) != NoLeader || Of(nil) != "" {
		t.Errorf("%v has the code %q", err, Of(err))
	}
}

func TestTextsOfReleasedServers(t *testing.T) {
	for text, want := range map[string]Code{
		`no handler for calls of the name "x"`:                      UnknownCall,
		"it has not joined an ensemble yet":                         NotJoined,
		"server 2: it has not joined an ensemble yet":               "",
		"waiting to join an ensemble: found 1 of 3 servers":         NotJoined,
		"server 3 is not a member":                                  NotMember,
		"/backups has no backup named a.backup":                     NoSuchBackup,
		`request rejected: /restore has no parameter "name"`:        UnknownParameter,
		"server 1: the ensemble does not accept new sessions yet":   AwaitsSessions,
		"This ZooKeeper instance is not currently serving requests": NoLeader,
		"list the bucket: connection refused":                       "",
	} {
		if got := OfText(text); got != want {
			t.Errorf("%q has the code %q, want %q", text, got, want)
		}
	}
}
