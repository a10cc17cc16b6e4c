package locktest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/server/client"
)

func (r *Run) viewSteps() []step {
	providers := r.providers()
	provider := providers[r.rng.IntN(len(providers))]
	return []step{
		{"delete the value", func(ctx context.Context) error { return r.deleteValue(ctx, configPath) }},
		{"deny reading the value", r.hideValue},
		{"deny reading the service", func(ctx context.Context) error {
			return r.whileDenied(ctx, servicePath, client.PermRead, r.awaitViews("has a stale list", func(v View) bool { return v.List.Stale }))
		}},
		{"delete a provider", func(ctx context.Context) error { return r.deleteProviders(ctx, servicePath+"/"+provider) }},
		{"delete the service", func(ctx context.Context) error { return r.deleteProviders(ctx, servicesPath) }},
		{"deny registering", func(ctx context.Context) error { return r.evict(ctx, provider) }},
	}
}

func (r *Run) providers() (ids []string) {
	for contender := range r.Contenders {
		ids = append(ids, providersOf(contender)...)
	}
	slices.Sort(ids)
	return ids
}

// record adds a change to the journal, and returns its number as data.
func (r *Run) record(c change) []byte {
	c.sent = r.Now()
	r.changes = append(r.changes, c)
	return []byte(strconv.Itoa(len(r.changes)))
}

// currentValue returns 0 if the watched node is missing.
func (r *Run) currentValue() int {
	if n := len(r.changes); n > 0 && !r.changes[n-1].deleted {
		return n
	}
	return 0
}

func (r *Run) setValue(ctx context.Context) error {
	if r.currentValue() == 0 {
		return r.replaceTree(ctx, configPath, createOp(configPath, nil), createOp(valuePath, r.record(change{})))
	}
	return r.apply(ctx, client.SetOp(valuePath, r.record(change{}), client.AnyVersion))
}

// deleteValue deletes the watched node or its parent.
func (r *Run) deleteValue(ctx context.Context, path string) error {
	r.record(change{deleted: true})
	return r.replaceTree(ctx, path)
}

func (r *Run) changeAtRandom(ctx context.Context) error {
	switch n := r.choices.IntN(10); {
	case n < 2:
		return r.deleteValue(ctx, []string{valuePath, configPath}[n])
	case n < 5 && r.currentValue() != 0:
		return r.replaceTree(ctx, valuePath, createOp(valuePath, r.record(change{})))
	}
	return r.setValue(ctx)
}

// hideValue changes the watched node while the contenders may not read it. They must not report the old value as current.
func (r *Run) hideValue(ctx context.Context) error {
	if err := inTurn(ctx, r.setValue, r.converge); err != nil {
		return err
	}
	r.record(change{hidden: true})
	noticed := r.awaitViews("notices the ACL", func(v View) bool { return v.Value.Stale && (v.Cache.Stale || v.Cache.Number == 0) })
	return r.whileDenied(ctx, valuePath, client.PermRead, r.setValue, noticed)
}

// revokeCensuses allows the lists to lack providers until the next census.
func (r *Run) revokeCensuses() {
	for i := range r.censuses {
		r.censuses[i].revoked = cmp.Or(r.censuses[i].revoked, r.Now())
	}
}

func (r *Run) deleteProviders(ctx context.Context, path string) error {
	r.revokeCensuses()
	return r.replaceTree(ctx, path)
}

// evict deletes a provider's node while an ACL forbids creating it. The registration must end, and the lists must drop the provider.
func (r *Run) evict(ctx context.Context, provider string) error {
	reports := r.cursor()
	return r.whileDenied(ctx, servicePath, client.PermCreate, func(ctx context.Context) error {
		if err := r.deleteProviders(ctx, servicePath+"/"+provider); err != nil {
			return err
		}
		_, err := reports.awaitReport(ctx, provider+" is unregistered", func(report Report) bool { return report.Unregistered == provider })
		return err
	}, r.awaitViews("drops "+provider, func(v View) bool { return !slices.Contains(v.Providers, provider) }))
}

// converge waits until all providers are registered and all views are current. It takes the census last, because the marker would hide
// a list that has missed a change.
func (r *Run) converge(ctx context.Context) error {
	value, providers := Reading{Number: r.currentValue()}, r.providers()
	current := r.awaitViews(fmt.Sprintf("has the value %d and all providers", value.Number), func(v View) bool {
		return v.Value == value && v.Cache == value && !v.List.Stale && slices.Equal(v.Providers, providers)
	})
	marked := r.awaitViews("lists the marker", func(v View) bool { return v.List == Reading{Number: len(r.censuses)} })
	return inTurn(ctx, current, r.takeCensus, marked)
}

// takeCensus waits until each provider's node has belonged to a live session.
func (r *Run) takeCensus(ctx context.Context) error {
	start, owners := r.Now(), map[string]int64{}
	for _, provider := range r.providers() {
		err := retry(ctx, "wait until "+provider+" is registered on a live session", func(ctx context.Context) error {
			stat, err := r.conn.Exists(ctx, servicePath+"/"+provider)
			if owners[provider] = stat.EphemeralOwner; err == nil && r.leasedUntil(stat.EphemeralOwner) < start {
				return errNotYet
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	listed := r.awaitViews("lists the registered providers", func(v View) bool { return slices.Equal(v.Providers, r.providers()) })
	if err := listed(ctx); err != nil {
		return err
	}
	r.censuses = append(r.censuses, census{owners: owners})
	previous, marker := fmt.Sprint(markerPrefix, len(r.censuses)-1), fmt.Sprint(markerPrefix, len(r.censuses))
	data, err := instance(marker).MarshalJSON()
	if err != nil {
		return err
	}
	return r.replaceTree(ctx, servicePath+"/"+previous, createOp(servicePath+"/"+marker, data))
}

func (r *Run) awaitViews(event string, match func(View) bool) func(context.Context) error {
	return func(ctx context.Context) error {
		for contender := range r.Contenders {
			if err := r.awaitView(ctx, contender, event, match); err != nil {
				return err
			}
		}
		return nil
	}
}

// AwaitReadOnly waits until a contender has read from a read-only server, and reports its view as stale.
func (r *Run) AwaitReadOnly(ctx context.Context, contender int) error {
	return r.awaitView(ctx, contender, "is stale on a read-only server", func(v View) bool { return v.ReadOnly && v.allStale() })
}

// AwaitMajority waits until a contender has left its read-only server.
func (r *Run) AwaitMajority(ctx context.Context, contender int) error {
	return r.awaitView(ctx, contender, "returns to the majority", func(v View) bool { return !v.ReadOnly && !v.Value.Stale })
}
