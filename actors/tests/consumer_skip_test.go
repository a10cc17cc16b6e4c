package tests_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func skipBatch(s *stagetest.Server, to messages.Zxid) error {
	err := errors.New("no result")
	_, stats := s.Status("sink")
	stats.SkipBatch(to, func(result error) { err = result })
	s.Settle()
	return err
}

func TestAdminSkipsAFailingBatch(t *testing.T) {
	for _, panics := range []bool{false, true} {
		t.Run(fmt.Sprint("panics=", panics), func(t *testing.T) {
			var seen []string
			rejectsGaps := true
			spec := custom.Consumer{ID: "sink", Process: func(_ context.Context, commits []custom.Commit) error {
				switch gap := commits[0].Gap; {
				case gap != nil && rejectsGaps:
					return errors.New("the receiver is down")
				case gap != nil:
					seen = append(seen, fmt.Sprint(commits[0].GapCause, gap.To-gap.After))
				case commits[0].Changes[0].Path != "/poison0":
					for _, c := range commits {
						seen = append(seen, c.Changes[0].Path)
					}
				case panics:
					panic("boom")
				default:
					return errors.New("invalid value")
				}
				return nil
			}}.Spec()
			s := stagetest.New(t, stagetest.Options{}, spec)
			c := s.Connect()
			if skipBatch(s, 1) == nil {
				t.Error("a consumer without an error has skipped a commit")
			}
			createNodes(t, c, "/poison", 1)
			poison := progress(s, "sink").FailingTo
			createNodes(t, c, "/good", 2)
			s.Pass(time.Minute)
			if p := progress(s, "sink"); p.FailingFrom != poison || skipBatch(s, p.FailingTo+1) == nil || skipBatch(s, poison-1) == nil {
				t.Fatalf("a commit outside the batch was skipped, or the batch does not start at %v: %+v", poison, p)
			}
			if err := skipBatch(s, poison); err != nil {
				t.Fatal(err)
			}
			s.Pass(time.Minute)
			if p := progress(s, "sink"); p.Position >= poison || skipBatch(s, poison) == nil {
				t.Fatalf("the notice of the gap was skipped: %+v", p)
			}
			rejectsGaps = false
			s.Pass(time.Minute)
			if want := []string{"skipped 0x1", "/good0", "/good1"}; !slices.Equal(seen, want) {
				t.Errorf("received %q, want %q", seen, want)
			}
			if p := progress(s, "sink"); p.FailingTo != 0 || p.LagTransactions != 0 || p.Gaps != 1 {
				t.Errorf("status after the skip: %+v", p)
			}
		})
	}
}

func TestRetryErrorNarrowsAndDelaysTheNextAttempt(t *testing.T) {
	var batches []string
	results := []error{errors.New("down"), nil, &custom.RetryError{Err: errors.New("busy"), After: 24 * time.Hour, Done: 2, Failed: 1}}
	spec := custom.Consumer{ID: "sink", Process: func(_ context.Context, commits []custom.Commit) (err error) {
		if batches = append(batches, fmt.Sprint(commits[0].Changes[0].Path, "+", len(commits))); len(batches) <= len(results) {
			return results[len(batches)-1]
		}
		return nil
	}}.Spec()
	s := stagetest.New(t, stagetest.Options{}, spec)
	createNodes(t, s.Connect(), "/n", 6)
	s.Pass(9 * time.Minute)
	if p := progress(s, "sink"); len(batches) != 3 || p.FailingFrom == 0 || p.FailingFrom != p.FailingTo {
		t.Errorf("during the delay: %v, %+v", batches, p)
	}
	s.Pass(2 * time.Minute)
	if want := []string{"/n0+1", "/n0+1", "/n1+5", "/n3+1", "/n4+2"}; !slices.Equal(batches, want) {
		t.Errorf("batches %v, want %v", batches, want)
	}
}
