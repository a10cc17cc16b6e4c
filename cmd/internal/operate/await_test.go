package operate

import (
	"context"
	"errors"
	"io"
	"testing"
)

func TestAwaitReturnsTheResult(t *testing.T) {
	got, err := Await(t.Context(), io.Discard, "%d s", func() (int, error) { return 7, io.EOF })
	if got != 7 || !errors.Is(err, io.EOF) {
		t.Errorf("got %d, %v", got, err)
	}
}

func TestAnInterruptAbandonsACallThatHangs(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	got, err := Await(ctx, io.Discard, "%d s", func() (int, error) {
		interrupt()
		<-t.Context().Done()
		return 7, nil
	})
	if got != 0 || !errors.Is(err, Interrupted) {
		t.Errorf("got %d, %v", got, err)
	}
}
