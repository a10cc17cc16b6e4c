package e2e_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// BenchmarkStages measures what an empty stage costs at each place: eight sessions write, or read, with so many requests on
// their way that the server is never idle. Its disk is in memory, so that nothing but the pipeline counts:
//
//	go test ./server/tests/e2e -run '^$' -bench Stages -benchtime 3s -count 6
func BenchmarkStages(b *testing.B) {
	pass := custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch })
	cases := []struct {
		name   string
		stages []custom.Spec
	}{{name: "none"}}
	for _, place := range []custom.Place{
		custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply,
	} {
		stage := stageOf("pass", place, custom.Refuse, 0, pass)
		cases = append(cases, struct {
			name   string
			stages []custom.Spec
		}{place.String(), []custom.Spec{stage}})
	}
	for _, op := range []messages.OpCode{messages.OpSetData, messages.OpGetData} {
		for _, c := range cases {
			b.Run(fmt.Sprintf("%v/%s", op, c.name), func(b *testing.B) { benchmarkStages(b, op, c.stages) })
		}
	}
}

const (
	benchSessions = 8
	benchWindow   = 64 // requests of a session on their way
)

func benchmarkStages(b *testing.B, op messages.OpCode, stages []custom.Spec) {
	e := servertest.Start(b, servertest.Options{Stages: stages})
	var all sync.WaitGroup
	var clients []*client.Client
	for n := range benchSessions {
		c := e.Connect()
		if _, err := c.Create(b.Context(), fmt.Sprintf("/%d", n), make([]byte, 100), client.Persistent); err != nil {
			b.Fatal(err)
		}
		clients = append(clients, c)
	}
	b.ResetTimer()
	for n, c := range clients {
		all.Go(func() {
			path := fmt.Sprintf("/%d", n)
			var record client.Record = &jute.PathWatch{Path: []byte(path)}
			if op == messages.OpSetData {
				record = &jute.SetDataRequest{Path: path, Data: make([]byte, 100), Version: -1}
			}
			var calls []*client.Call
			for range b.N / benchSessions {
				if len(calls) == benchWindow {
					if calls[0].Wait(b.Context()) != nil {
						b.Error("a request has failed")
						return
					}
					calls = calls[1:]
				}
				calls = append(calls, c.Send(op, record))
			}
			for _, call := range calls {
				_ = call.Wait(b.Context())
			}
		})
	}
	all.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
}
