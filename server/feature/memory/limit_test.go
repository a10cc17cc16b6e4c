package memory

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

func TestLowestLimitOfTheVoters(t *testing.T) {
	membership, err := messages.ParseMembership("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer\nversion=0")
	if err != nil {
		t.Fatal(err)
	}
	m := &Monitor{own: Limit{900, 1}}
	for _, step := range []struct {
		name   string
		second members.Answer[int64]
		want   Limit
	}{
		{"a smaller voter", members.Answer[int64]{ID: 2, Value: 500}, Limit{500, 2}},
		{"it is unreachable", members.Answer[int64]{ID: 2, Err: context.DeadlineExceeded}, Limit{500, 2}},
		{"it has no limit", members.Answer[int64]{ID: 2}, Limit{900, 1}},
		{"a server that is not a member", members.Answer[int64]{ID: 4, Value: 500}, Limit{900, 1}},
	} {
		m.update(membership, []members.Answer[int64]{{ID: 1, Value: 900}, step.second, {ID: 3, Value: 100}})
		if got := m.Lowest(); got != step.want {
			t.Errorf("%s: %+v, want %+v", step.name, got, step.want)
		}
	}
}

func TestSizeIsLoggedAtALimitedRate(t *testing.T) {
	var out bytes.Buffer
	log := engine.NewLimitedLogger(zerolog.New(&out), 1, logInterval, func() time.Time { return time.Unix(1, 0) })
	m := &Monitor{level: zerolog.InfoLevel}
	m.lowest.Store(&Limit{Bytes: 1000})
	for _, size := range []int64{10, 799, 800, 900, 1000, 0, 1001, 900, 10, 10} {
		m.report(log, size)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 3 || !strings.Contains(lines[0], "approaching") || !strings.Contains(lines[1], "reached") ||
		!strings.Contains(lines[2], "below") {
		t.Errorf("the log:\n%s", &out)
	}
}
