//go:build unix

package bottleneck

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

const pollInterval, requestTimeout = time.Second, 5 * time.Second

// Watch polls the servers, which measure their actors only while such requests arrive. Call finish once, when the load ends. It returns
// each server's diagnosis of the last seconds, and omits a server that has failed or denied a request.
func Watch(ctx context.Context, ports []*adminport.Port) (finish func() []load.Bottleneck) {
	found, ended := make([]load.Bottleneck, len(ports)), make(chan struct{})
	var polls sync.WaitGroup
	for i, port := range ports {
		polls.Go(func() {
			for fetch(ctx, port).Cause != "" {
				select {
				case <-time.After(pollInterval):
				case <-ended:
					found[i] = fetch(ctx, port)
					return
				}
			}
		})
	}
	return func() []load.Bottleneck {
		close(ended)
		polls.Wait()
		return slices.DeleteFunc(found, func(b load.Bottleneck) bool { return b.Cause == "" })
	}
}

// fetch returns the zero value if the server has no diagnosis.
func fetch(ctx context.Context, port *adminport.Port) load.Bottleneck {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	actors := struct {
		Problem, State string
		Bottleneck     load.Bottleneck // null leaves it unchanged
	}{Bottleneck: load.Bottleneck{Server: port.String(), Cause: "none", Reason: "No part of this server is slow or saturated."}}
	if port.Get(ctx, "/actors", nil, &actors) != nil || actors.Problem != "" || actors.State == "looking" {
		return load.Bottleneck{}
	}
	return actors.Bottleneck
}
