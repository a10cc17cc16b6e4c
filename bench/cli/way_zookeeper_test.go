//go:build full && unix

package cli

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
)

// The version is preset, because its query has a short timeout. The canceled context prevents any search for an admin port.
func TestLatencyExplainsZooKeeper(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	f := &flags{version: new(parseVersion("Zookeeper version: 3.9.3-c26634f, built on 2024-10-17\n"))}
	c := &cobra.Command{SilenceErrors: true, RunE: func(c *cobra.Command, _ []string) error { return f.runLatency(c) }}
	f.bind(c)
	f.bindLoad(c)
	c.SetArgs([]string{"-s", benchtest.Nobody(t)})
	err := c.ExecuteContext(ctx)
	if err == nil || !strings.Contains(err.Error(), "troupe bench write") || strings.Contains(err.Error(), "--admin") {
		t.Errorf("got %v, want the advice to use bench write", err)
	}
}
