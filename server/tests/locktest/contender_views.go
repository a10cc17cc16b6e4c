package locktest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const (
	configPath   = "/config" // the root of the Cache
	valuePath    = configPath + "/value"
	servicesPath = "/services"
	serviceName  = "app"
	servicePath  = servicesPath + "/" + serviceName
	markerPrefix = "census-"

	viewInterval  = 5 * time.Millisecond
	leaseInterval = 100 * time.Millisecond
)

// providersOf returns the ids of a contender's providers with the short and the long session.
func providersOf(contender int) []string {
	return []string{fmt.Sprint(contender, "-short"), fmt.Sprint(contender, "-long")}
}

func instance(id string) recipes.Instance {
	return recipes.Instance{Name: serviceName, ID: id, Address: "provider.test", Port: 80}
}

// provide keeps an instance registered until an ACL ends the registration.
func (c Contender) provide(conn *client.Conn, id string) task {
	return func(ctx context.Context, _ *rand.Rand) error {
		registration, err := recipes.RegisterInstance(ctx, conn, servicesPath, instance(id))
		for err == nil && ctx.Err() == nil {
			c.reportLease(ctx, conn, id)
			pause(ctx, leaseInterval)
			err = registration.Err()
		}
		if errors.Is(err, client.ErrNoAuth) {
			c.Report(Report{Unregistered: id})
			pause(ctx, leaseInterval)
			return nil
		}
		if err != nil && registration != nil {
			return fmt.Errorf("the registration of %s has ended: %s", id, err.Error()) // not wrapped, because no fault excuses it
		}
		return err
	}
}

// reportLease closes its lease immediately, so that the session otherwise behaves like that of any provider.
func (c Contender) reportLease(ctx context.Context, conn *client.Conn, provider string) {
	session, err := conn.Session(ctx)
	if err != nil {
		return
	}
	closeLease, err := session.Lease(ctx)
	if err != nil {
		return
	}
	now := c.Now() // read first, so that a pause shortens the result
	left := time.Until(session.Deadline())
	closeLease()
	if id, _ := session.Session(); left > 0 {
		c.Report(Report{Lease: Lease{Provider: provider, Session: int64(id), Timeout: session.Timeout(), Until: now + left}})
	}
}

// A viewer reports the views of a contender.
type viewer struct {
	Contender
	conn *client.Conn
	// connection counts the changes between writable and read-only servers, so it is odd on a read-only one. The client delivers no reply of
	// a server before onEvent has returned.
	connection atomic.Int64
}

func (v *viewer) onEvent(e client.Event) {
	readOnly := v.connection.Load()%2 == 1
	if e.Path == "" && e.State.Connected() && readOnly != (e.State == client.StateConnectedReadOnly) {
		v.connection.Add(1)
	}
}

// watch reports each change of the view. An existing recipe learns of a read-only server after an unknown delay, so watch also probes
// such a server with new recipes, which must be stale from the start.
func (v *viewer) watch(ctx context.Context, _ *rand.Rand) error {
	return v.withRecipes(ctx, func(read func() View) {
		var last View
		for probed := int64(-1); ctx.Err() == nil; pause(ctx, viewInterval) {
			connection := v.connection.Load()
			if connection%2 == 1 && connection != probed && v.probe(ctx, connection) == nil {
				probed = connection
			}
			view := read()
			if view.ReadOnly = connection == probed; !reflect.DeepEqual(view, last) {
				last = view
				view.At = v.Now()
				v.Report(Report{View: view})
			}
		}
	})
}

func (v *viewer) probe(ctx context.Context, connection int64) error {
	return v.withRecipes(ctx, func(read func() View) {
		if view := read(); v.connection.Load() == connection {
			view.At, view.ReadOnly, view.Probe = v.Now(), true, true
			v.Report(Report{View: view})
		}
	})
}

// withRecipes creates a Value, a Cache and a Service, and calls use with a function that reads them.
func (v *viewer) withRecipes(ctx context.Context, use func(read func() View)) error {
	value, err := recipes.NewValue[int](ctx, v.conn, valuePath)
	if err != nil {
		return err
	}
	defer value.Close()
	cache, err := recipes.NewCache(ctx, v.conn, configPath)
	if err != nil {
		return err
	}
	defer cache.Close()
	service, err := recipes.NewService(ctx, v.conn, servicesPath, serviceName)
	if err != nil {
		return err
	}
	defer service.Close()
	use(func() View {
		state, list, wasStale := value.State(), service.List(), cache.Stale()
		view := View{Contender: v.ID, Value: Reading{state.Value, state.Stale || state.Err != nil}, List: Reading{Stale: list.Stale}}
		if node, ok := cache.Get(valuePath); ok {
			view.Cache.Number = number(string(node.Data))
		}
		view.Cache.Stale = wasStale || cache.Stale()
		for _, instance := range list.Instances {
			if n, ok := strings.CutPrefix(instance.ID, markerPrefix); ok {
				view.List.Number = max(view.List.Number, number(n))
			} else {
				view.Providers = append(view.Providers, instance.ID)
			}
		}
		return view
	})
	return nil
}

// number returns -1, which the operator never writes, for invalid text.
func number(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return -1
}
