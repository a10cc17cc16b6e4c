package stages

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

const (
	admissionID = "admission"

	admissionConcurrency    = 16
	maxAdmissionConcurrency = 1024
	// maxAdmissionGrowth limits the memory for the new values of one multi. The server enforces its own, lower limits afterward.
	maxAdmissionGrowth = 64 << 20
	// admissionReloadInterval is the minimum time between two attempts to reload the secret and the CAs.
	admissionReloadInterval = time.Second
)

// The reasons omit the cause of a failure, which may contain the address of the admission server.
const (
	deniedReason      = "the admission server has denied the write"
	unavailableReason = "the write could not be checked, because the request to the admission server failed"
	undecodableReason = "the write could not be checked, because a stored value cannot be decoded (the leader's log has the cause)"
)

var errUndecodable = errors.New("cannot give the admission server a plain value")

// Admission returns the stage that asks an HTTP server whether each write below a path is allowed. The server may also replace the value.
//
// The stage runs at BeforePrep: a later hook point cannot replace values, and would make all other writes wait for the server.
//
// A multi whose requests take more than nine tenths of the stage's limit fails with ErrSystemError, whatever the policy. With
// plainValues, the policy also applies if the old value cannot be decoded.
func Admission() custom.Spec {
	return custom.Spec{
		ID: admissionID, Place: custom.BeforePrep, Policy: custom.Refuse, Limit: time.Minute, Concurrency: admissionConcurrency,
		Help: "Posts each write under a path to a URL as signed JSON; the response denies the write, allows it or replaces its value.",
		Keys: slices.Concat(endpointKeys, []custom.Key{
			{Name: "path", Kind: custom.KeyPath, Default: "/", Help: "Root of the subtree whose writes are checked. /zookeeper is never checked."},
			{
				Name: "timeout", Kind: custom.KeyMillis, Default: "10000", Min: 1, Max: 30_000,
				Help: "Timeout of one request, after which the stage's policy applies to the write.",
			},
			{
				Name: "concurrency", Kind: custom.KeyWhole, Default: strconv.Itoa(admissionConcurrency), Min: 1, Max: maxAdmissionConcurrency,
				Help: "Maximum number of requests in progress.",
			},
			{
				Name: "plainValues", Kind: custom.KeyBool, Default: "false",
				Help: "Decodes the old and the restored values that a codec has encoded. The stage must precede the codec.",
			},
		}),
		Filter: func(s custom.Settings) custom.Filter {
			return custom.Filter{
				Ops:   []messages.OpCode{messages.OpCreate, messages.OpSetData, messages.OpSetACL, messages.OpDelete},
				Paths: []string{s.Text("path")},
			}
		},
		Validate: func(s custom.Settings) error {
			_, err := loadAdmissionEndpoint(s)
			return err
		},
		Actor: newAdmission,
	}
}

func loadAdmissionEndpoint(s custom.Settings) (*endpoint, error) {
	if messages.HasPathPrefix(s.Text("path"), messages.SystemPath) {
		return nil, &custom.SettingError{Key: "path", Problem: "the nodes in " + messages.SystemPath + " are never checked"}
	}
	return loadEndpoint(admissionID, s, int(s.Whole("concurrency")))
}

// admission starts one child for each write. The server limits their number to the stage's concurrency, and restores the order.
type admission struct {
	env      *custom.Env
	duration *custom.Histogram

	endpoint   atomic.Pointer[endpoint]
	reloadAtUs atomic.Int64 // the earliest monotonic time of the next reload
}

func newAdmission(env *custom.Env) (actor.Actor, error) {
	e, err := loadAdmissionEndpoint(env.Settings)
	if err != nil {
		return nil, err
	}
	a := &admission{env: env, duration: env.Histogram("request_seconds", "Duration of the requests to the admission server.")}
	a.endpoint.Store(e)
	for _, name := range []string{"requests", "denied", "errors", "unchecked"} {
		env.Counter(name) // an alert cannot detect the first increase of a series that did not exist
	}
	return a, nil
}

// Receive implements actor.Actor.
func (a *admission) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *custom.Batch:
		for _, item := range msg.Items {
			if writes := admissionWrites(&item, a.env.Settings.Text("path")); len(writes) > 0 {
				ctx.Send(ctx.Spawn(actor.PropsFromFunc(a.work)), admissionJob{item, writes})
			} else {
				a.env.Release(item)
			}
		}
	case *actor.Stopped:
		a.endpoint.Load().client.CloseIdleConnections()
	}
}

// admissionJob is an item with those of its writes that the admission server must allow.
type admissionJob struct {
	item   custom.Item
	writes []admissionWrite
}

func (a *admission) work(ctx actor.Context) {
	if job, ok := ctx.Message().(admissionJob); ok {
		defer ctx.Stop(ctx.Self())
		job.item.Reject(a.review(&job.item, job.writes))
		a.env.Release(job.item)
	}
}

// review posts the writes of an item in order and applies the new values. It returns the code and the reason of a rejection, or ErrOK.
func (a *admission) review(item *custom.Item, writes []admissionWrite) (messages.ErrCode, string) {
	if i := slices.IndexFunc(writes, isMisleading); i >= 0 {
		return messages.ErrBadArguments, fmt.Sprintf("invalid path %q", writes[i].Path)
	}
	instance, stop := a.env.Context(*item)
	defer stop()
	// The stage finishes before the item's deadline. At the deadline the policy pass would let the rest of a long multi through unchecked.
	ctx, cancel := context.WithTimeout(instance, a.env.TimeLeft(*item)/10*9)
	defer cancel()
	// If commits stall, the admission server is still asked in time, with the stale node.
	catchUp, cancelCatchUp := context.WithTimeout(ctx, a.env.TimeLeft(*item)/4)
	defer cancelCatchUp()
	mayPass := a.env.Settings.Text("policy") == custom.PassOn.String() || item.HasIdentity(messages.Identity{Scheme: messages.SchemeSuper})
	nodes := oldNodes{env: a.env, catchUp: func() bool { return a.env.CatchUp(catchUp) == nil }}
	growth := 0
	unchecked := false
	for i := range writes {
		w := &writes[i]
		response, err := a.ask(ctx, item, writes, i, &nodes)
		switch {
		case err == nil:
		case errors.Is(ctx.Err(), context.Canceled): // the stage is stopping
			return messages.ErrSystemError, unavailableReason
		case errors.Is(err, errResponseTooLarge):
			a.failed(err)
			return messages.ErrBadArguments, "the response of the admission server is too large"
		case errors.Is(err, errUndecodable) && !mayPass:
			a.failed(err)
			return messages.ErrSystemError, undecodableReason
		case ctx.Err() != nil && i > 0:
			return messages.ErrSystemError, fmt.Sprintf("only %d of the %d operations could be checked within stage.%s.limit: use a smaller "+
				"multi, or deleteall with a smaller -b", i, len(writes), a.env.ID)
		default:
			if a.failed(err); !mayPass {
				return messages.ErrSystemError, unavailableReason
			}
			response, unchecked = admissionResponse{allowed: true}, true
		}
		if !response.allowed {
			a.env.Counter("denied").Inc()
			return response.code, response.reason
		}
		if response.value != nil && writesValue(&w.Change) {
			if growth += len(response.value) - len(w.Data); growth > maxAdmissionGrowth {
				return messages.ErrBadArguments, "the new values from the admission server are too large for one request"
			}
			item.ReplaceData(w.index, response.value)
			w.Data = response.value
		}
		if errors.Is(err, context.DeadlineExceeded) {
			break // each further operation of the multi would probably wait as long
		}
		nodes.apply(w)
	}
	if unchecked {
		a.env.Counter("unchecked").Inc()
	}
	return messages.ErrOK, ""
}

// ask sends the request for writes[i] to the admission server.
func (a *admission) ask(ctx context.Context, item *custom.Item, writes []admissionWrite, i int, old *oldNodes) (admissionResponse, error) {
	node, err := old.get(&writes[i])
	if err != nil {
		return admissionResponse{}, err
	}
	if w := &writes[i]; w.stored && writesValue(&w.Change) {
		if w.Data, err = old.plain(w.Path, w.Data); err != nil {
			return admissionResponse{}, err
		}
	}
	request := newAdmissionRequest(item, writes, i, node)
	startUs := a.env.Clock.MonoUs()
	defer func() { a.duration.Observe(float64(a.env.Clock.MonoUs()-startUs) / 1e6) }()
	return request.send(ctx, a.env, a.endpoint.Load())
}

// failed reports a failed request. It also reloads the files, so that a new secret or CA needs no restart.
func (a *admission) failed(err error) {
	a.env.Counter("errors").Inc()
	a.env.ReportFailure(err)
	now, due := a.env.Clock.MonoUs(), a.reloadAtUs.Load()
	if now < due || !a.reloadAtUs.CompareAndSwap(due, now+admissionReloadInterval.Microseconds()) {
		return
	}
	e, err := loadAdmissionEndpoint(a.env.Settings)
	if err != nil {
		a.env.Log.Warn().Err(err).Msg("failed to reload the secret or the CAs of the admission server; keeping the previous ones")
		return
	}
	a.endpoint.Swap(e).client.CloseIdleConnections()
}
