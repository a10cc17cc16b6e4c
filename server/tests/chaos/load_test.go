package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

const (
	// loadRoots is the number of subtrees for which the loaders compete.
	loadRoots = 2
	// counterNode is written by all loaders.
	counterNode = "/counter"
	// maxBurst is the largest number of writes that a reconnector leaves without replies.
	maxBurst = 40
	// retryInterval is the pause before a client tries another server.
	retryInterval = 20 * time.Millisecond
	// roundInterval is the longest pause between two bursts of a reconnector.
	roundInterval = 200 * time.Millisecond
)

// rawClient is a client that chooses its servers and the moments of its reconnects.
type rawClient struct {
	actor
	*modeltest.Session
}

func newRawClient(a actor) rawClient {
	return rawClient{a, a.c.recorder.NewSession(a.name, keptTimeout, requestTimeout)}
}

func (r rawClient) anyServer() string {
	servers := r.c.Addresses()
	return servers[r.rng.IntN(len(servers))]
}

// connected tries random servers unless there is a connection, and returns false if ctx ends first.
func (r rawClient) connected(ctx context.Context) bool {
	for !r.Connected() && ctx.Err() == nil {
		if r.failed(r.Connect(ctx, r.anyServer())) {
			pause(ctx, retryInterval)
		}
	}
	return ctx.Err() == nil
}

// failed reports whether a handshake has failed, and checks the reason.
func (r rawClient) failed(err error) bool {
	if errors.Is(err, modeltest.ErrSessionLost) {
		r.sessionLost(err)
	}
	return err != nil
}

// runLoader sends random requests of the whole API, a few at a time, and sometimes moves to another server. Many of the load's writes
// fail, so it adds writes that always succeed.
func runLoader(ctx context.Context, a actor) {
	r := newRawClient(a)
	for n := 0; r.connected(ctx); r.Disconnect() {
		load := r.c.recorder.NewLoad(r.rng, fmt.Sprint(r.name, "-", n), fmt.Sprint("/load", r.rng.IntN(loadRoots)))
		for ; r.rng.IntN(100) > 0 && r.Connected() && ctx.Err() == nil; n++ {
			var requests []guarantees.Request
			for range 1 + r.rng.IntN(4) {
				requests = append(requests, load.Next()...)
			}
			_, _ = r.Call(ctx, append(requests, modeltest.Set(counterNode, fmt.Appendf(nil, "%s.%d", r.name, n)))...)
			pause(ctx, r.pace())
		}
	}
	r.Disconnect()
}

// runReconnector sends bursts of writes to a node of its own. After each, it resumes its session on a new connection without waiting for
// the replies, and reads the node immediately. The model checks that no write of the burst takes effect after that read.
func runReconnector(ctx context.Context, a actor) {
	r := newRawClient(a)
	defer r.Disconnect()
	path, addr := "/"+r.name, r.anyServer()
	for round := 0; r.connected(ctx); round++ {
		pause(ctx, time.Duration(r.rng.Int64N(int64(roundInterval))))
		if r.rng.IntN(2) == 0 {
			addr = r.anyServer()
		}
		value := fmt.Appendf(nil, "%s.%d.", r.name, round)
		burst := []guarantees.Request{modeltest.Create(path, value, client.Persistent)}
		for i := range r.rng.IntN(maxBurst) {
			burst = append(burst, modeltest.Set(path, fmt.Appendf(nil, "%s%d.", value, i)))
		}
		r.interrupt(ctx, burst, addr)
		if !r.connected(ctx) {
			return
		}
		reply, err := r.Do(ctx, modeltest.Request(messages.OpGetData, &jute.PathWatch{Path: []byte(path), Watch: r.rng.IntN(2) == 0}))
		if err == nil && bytes.HasPrefix(jute.DecodeDataReply(reply.Decoder()).Data, value) {
			r.c.interrupted.Add(1)
		}
	}
}

// interrupt sends the burst and moves to the given server.
func (r rawClient) interrupt(ctx context.Context, burst []guarantees.Request, addr string) {
	next, err := r.c.dial(ctx, r.name, addr) // in advance, so that the connect request closely follows the burst
	if err != nil {
		return
	}
	if r.Send(burst...) == nil && r.rng.IntN(2) == 0 {
		defer r.Detach().Close() // the server has no sign that the connection is lost, as after a network failure
	}
	r.Disconnect()
	r.failed(r.Handshake(ctx, next, addr))
}
