//go:build full && unix

package replay

import (
	"io"
	"strings"
	"testing"
)

func TestRefusalCountsHandshakesInFlight(t *testing.T) {
	var counts connectionCounts
	started, refused, accepted := make(chan struct{}), make(chan struct{}), make(chan error)
	go func() { accepted <- counts.connect("a:2181", func() error { close(started); <-refused; return nil }) }()
	<-started
	err := counts.connect("a:2181", func() error { close(refused); return io.EOF })
	if err == nil || !strings.Contains(err.Error(), "connection 2 to a:2181 was refused") {
		t.Errorf("got %v, want a refusal of connection 2", err)
	}
	if err := <-accepted; err != nil {
		t.Error(err)
	}
}
