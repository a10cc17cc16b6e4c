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
