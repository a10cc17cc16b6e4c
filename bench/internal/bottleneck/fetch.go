//go:build unix

package bottleneck

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// stages is one server's latency breakdown of a write.
type stages struct {
	Zxid  string           `json:"zxid"`
	Whole bool             `json:"whole"`
	Total int64            `json:"total_us"`
	Parts map[string]int64 `json:"parts_us"`
}

// actorStats holds the cumulative counters of a server's actors.
type actorStats struct {
	Writes int64 `json:"writes"`
	Fsync  int64 `json:"fsync_us"`
	Actors []struct {
		Actor string `json:"actor"`
		Loop  string `json:"loop"`
		Loops int    `json:"loops"`
		Busy  int64  `json:"busy_us"`
	} `json:"actors"`
}

// fetchTimeout limits each admin request. The server responds from memory.
const fetchTimeout = 10 * time.Second

func get(ctx context.Context, p *adminport.Port, path string, query url.Values, document any) error {
	return getWithin(ctx, fetchTimeout, p, path, query, document)
}

// getWithin fetches a JSON document. It fails if the server does not respond within limit.
func getWithin(ctx context.Context, limit time.Duration, p *adminport.Port, path string, query url.Values, document any) error {
	limited, stop := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%s did not respond within %v", p, limit))
	defer stop()
	err := p.Get(limited, path, query, document)
	if err != nil && limited.Err() != nil {
		return context.Cause(limited)
	}
	return err
}

func getTimings(ctx context.Context, p *adminport.Port, zxids []string) ([]stages, error) {
	var answer struct {
		Error  string
		Writes []stages
	}
	err := get(ctx, p, "/commands/slow_writes", url.Values{"zxid": {strings.Join(zxids, ",")}}, &answer)
	if err == nil && answer.Error != "" {
		err = fmt.Errorf("%s: %s", p, answer.Error)
	}
	return answer.Writes, err
}

func getActorStats(ctx context.Context, p *adminport.Port) (t actorStats, err error) {
	if err = get(ctx, p, "/commands/actors", nil, &t); err == nil && len(t.Actors) == 0 {
		err = fmt.Errorf("%s returned no actor statistics; it is not a Troupe server of this release", p)
	}
	return t, err
}

func isLeader(ctx context.Context, p *adminport.Port) bool {
	var answer struct {
		Leads bool `json:"is_leader"`
	}
	return get(ctx, p, "/commands/leader", nil, &answer) == nil && answer.Leads
}
