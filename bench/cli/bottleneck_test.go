//go:build full && unix

package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

func stageThat(place custom.Place, handle func(*custom.Item)) []custom.Spec {
	return []custom.Spec{{ID: "planted", Place: place, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				handle(&batch[i])
			}
			return batch
		}), nil
	}}}
}

// The load itself takes longer to send a request than the schedule allows.
func TestPlantedGeneratorLimitIsNamed(t *testing.T) {
	t.Parallel()
	slow := scenario.Read()
	slow.Load = func(p load.Part) load.Load {
		return load.NewWindow(p.Window, func(s *load.Session) {
			<-time.After(20 * time.Millisecond)
			s.Get(p.Key())
		})
	}
	address := servertest.Standalone(t).Address()
	servertest.Await(t, "the search blames the generator", func() error {
		var out strings.Builder
		c := steadyCommand("slow", "", slow)
		c.SetOut(&out)
		c.SetErr(&out)
		c.SetArgs(strings.Fields("--find-rate max=10ms --rate 1 -d 200ms --warmup 0s --keys 2 -s " + address))
		if err := c.ExecuteContext(t.Context()); !strings.Contains(out.String(), "limited by the load generator.") {
			return errors.Join(err, errors.New(out.String()))
		}
		return nil
	})
}

func TestUsageOfEachMemberIsReported(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	line := regexp.MustCompile(`(?m)^write: server \d: \d+\.\d+ cores, [1-9][\d,]* fsyncs/s`)
	servertest.RetrySlower(t, 2*time.Second, func(d time.Duration) error {
		out, err := execute("write", "-c", "1", "--keys", "2", "--rate", "50", "--warmup", "0s", "-d", d.String(), "-s", e.Leader().Address())
		if len(line.FindAllString(out, -1)) != 3 {
			return fmt.Errorf("%w: %s", errors.Join(servertest.ErrTooSlow, err), out)
		}
		return nil
	})
}

func TestRejectionsShowTheReason(t *testing.T) {
	t.Parallel()
	for line, op := range map[string]messages.OpCode{
		"write -n 3 --keys 1": messages.OpSetData, "multi -n 3 --keys 1": messages.OpMulti, "read -n 3 --keys 1": messages.OpGetData,
		"run multi --scale 0.01": messages.OpMulti, "fill --keys 1": messages.OpCreate, "churn -n 3": messages.OpCreateSession,
	} {
		place := custom.BeforePrep
		if op == messages.OpGetData {
			place = custom.BeforeRequest
		}
		e := servertest.Start(t, servertest.Options{Stages: stageThat(place, func(item *custom.Item) {
			if item.Op() == op {
				item.Reject(messages.ErrBadArguments, "closed today")
			}
		})})
		out, err := execute(append(strings.Fields(line), "-s", e.ConnectString())...)
		if err == nil || !strings.Contains(out+err.Error(), "rejected by stage planted: closed today") || errors.Is(err, wire.ErrWrongAnswer) {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}
