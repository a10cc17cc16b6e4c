package custom

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// plainKey is the key with which the operator gives a stage plain values.
const plainKey = "plainValues"

// Plain returns the value that clients read, given the stored value of a node: it applies each Codec whose subtree contains the path, and
// returns other values unchanged. It does not modify stored. Use it for values from the tree, from transactions and from the history.
// It fails if the node belongs to a recorded codec that this server lacks.
//
// Plain blocks while the codec works, so do not call it inside Read. Each instance of a stage gets its own instance of the codec.
//
// At BeforeRequest and BeforePrep, Item.Changes already has plain values unless a codec precedes the stage. A stage that depends on that
// can declare a KeyBool named plainValues: if it is true, the server does not start with the wrong order.
func (e *Env) Plain(path string, stored []byte) (data []byte, err error) {
	if err := e.checkCodecs(path); err != nil {
		return nil, err
	}
	return e.decode(e.decoders, path, stored)
}

// PlainValue is low-level server plumbing. It is Env.Plain for the server's routes, and requires that the codec with the given id runs.
func PlainValue(rt *engine.Runtime, id, path string, stored []byte) ([]byte, error) {
	b := BoardOf(rt)
	b.mu.Lock()
	all := slices.Clone(b.order)
	b.mu.Unlock()
	for _, stats := range all {
		if env := stats.plain.Load(); env != nil && stats.ID == id+decoderSuffix {
			return contained(env.Plain, path, stored)
		}
	}
	return nil, fmt.Errorf("cannot decode %s, because stage %s is not running: see `troupe status`", path, id)
}

// offerPlain gives PlainValue its own Env, so that it never delays replies. The Env refers to the tree, so it ends with the instance.
func (a *wrapperActor) offerPlain(r *runner) {
	env := a.customEnv(r)
	exited := r.exited
	env.stats.plain.Store(env)
	r.exited = func() {
		env.stats.plain.CompareAndSwap(env, nil)
		exited()
	}
}

func (e *Env) decode(decoders []*plainDecoder, path string, stored []byte) (data []byte, err error) {
	data = stored
	for _, d := range decoders {
		if !messages.HasPathPrefix(path, d.stage.Settings.Text(pathKey)) || messages.HasPathPrefix(path, messages.SystemPath) {
			continue
		}
		if data, err = d.apply(e, path, bytes.Clone(data)); err != nil {
			return nil, fmt.Errorf("stage %s failed to decode %s: %w", d.stage.decoder.ID, path, err)
		}
	}
	return data, nil
}

// plainDecoder is the instance of a codec that Env.Plain uses.
type plainDecoder struct {
	stage Active

	mu     sync.Mutex // also held during a callback, and during a call unless the codec is concurrent
	decode Transform  // nil until the first use
}

// plainDecoders returns a decoder for each codec, in the order of decoding.
func (a *wrapperActor) plainDecoders() (list []*plainDecoder) {
	for _, s := range a.env.Options.Stages {
		if active, ok := s.(Active); ok && active.decoder != nil {
			list = append(list, &plainDecoder{stage: active})
		}
	}
	return list
}

func (d *plainDecoder) apply(caller *Env, path string, data []byte) ([]byte, error) {
	d.mu.Lock()
	unlock := sync.OnceFunc(d.mu.Unlock)
	defer unlock()
	if d.decode == nil {
		env := *caller
		env.ID, env.Place, env.Settings, env.decoders, env.guard = d.stage.ID, d.stage.Place, d.stage.Settings, nil, &d.mu
		_, decode, err := d.stage.decoder.transforms(&env)
		if err != nil {
			return nil, err
		}
		d.decode = decode
	}
	if d.stage.decoder.concurrent() {
		unlock()
	}
	plain, err := d.decode.apply(path, data)
	return bytes.Clone(plain), err // the codec may reuse its buffer
}

// callback calls f, which the stage has passed to Env. The callbacks of a plainDecoder use the runner of the stage that calls Plain, so
// only the guard keeps them from overlapping the calls from that stage's other goroutines.
func (e *Env) callback(f func() []Item) []Item {
	if e.guard != nil {
		e.guard.Lock()
		defer e.guard.Unlock()
	}
	return f()
}

// mayQuotePlain reports whether the reason of a rejection could quote a value that a codec keeps out of the server's files. A stage at
// BeforeProposal can check such a value only after decoding it.
func (a *wrapperActor) mayQuotePlain(i *Item) bool {
	return a.stage.Place == BeforeProposal && slices.ContainsFunc(a.plainDecoders(), func(d *plainDecoder) bool {
		return slices.ContainsFunc(i.Accesses(), func(access Access) bool { return access.Touches(d.stage.Settings.Text(pathKey)) })
	})
}

// checkCodecOrder checks whether stages[i] receives writes in the form that it needs. Only a stage that has requested plain values
// prevents the start, because one that reads only paths works in any order.
func checkCodecOrder(stages []Active, i int) error {
	s := &stages[i]
	wanted, offered := s.Settings.values[plainKey].(bool)
	if s.codec != nil || (s.Place != BeforeRequest && s.Place != BeforePrep) {
		return nil
	}
	filter := newMatcher(s.filter())
	for k, c := range stages {
		if c.codec == nil || !filter.touches(Access{Path: c.Settings.Text(pathKey), Scope: ScopeSubtree}) {
			continue
		}
		follows, remedy := c.Place == s.Place && k < i, fmt.Sprintf("put %s before %s in the setting stages", s.ID, c.ID)
		if c.Place == BeforeRequest && s.Place == BeforePrep {
			follows, remedy = true, "give the codec the Place BeforePrep, and "+remedy
		}
		problem := fmt.Sprintf("stage %s receives the writes in %s after stage %s has encoded them, so it can neither check nor replace "+
			"their values: %s", s.ID, c.Settings.Text(pathKey), c.ID, remedy)
		switch {
		case follows && wanted:
			return fmt.Errorf("stage.%s.%s: %s", s.ID, plainKey, problem)
		case follows && (offered || s.Values):
			s.Warning = problem
		case offered && !wanted && s.Warning == "":
			s.Warning = fmt.Sprintf("stage %s receives the existing values in %s as stage %s has encoded them: set stage.%[1]s.%[4]s=true "+
				"to decode them", s.ID, c.Settings.Text(pathKey), c.ID, plainKey)
		}
	}
	return nil
}

// plainKeys returns the key for PlainValues, unless the consumer has its own key with that name.
func (c *Consumer) plainKeys() []Key {
	if slices.ContainsFunc(c.Keys, func(k Key) bool { return k.Name == plainKey }) {
		return nil
	}
	return []Key{{
		Name: plainKey, Kind: KeyBool, Default: strconv.FormatBool(c.PlainValues),
		Help: "Decodes the values that a codec has encoded, instead of passing on their stored form.",
	}}
}

// plainCommits decodes the first commits of a batch, and leaves most of the call's limit to the consumer. It stops before a commit that
// cannot be decoded, and fails only if that is the first one, so that an admin who skips it loses no other.
func (e *Env) plainCommits(ctx context.Context, batch []Commit, limit time.Duration) (plain []Commit, err error) {
	untilUs := e.Clock.MonoUs() + limit.Microseconds()/10
	for _, commit := range batch {
		if commit.Changes, err = e.plainChanges(commit.Changes); err != nil {
			break
		}
		plain = append(plain, commit)
		if ctx.Err() != nil || e.Clock.MonoUs() >= untilUs {
			break
		}
	}
	if len(plain) == 0 {
		return nil, err
	}
	return plain, nil
}

func (e *Env) plainChanges(stored []Change) (changes []Change, err error) {
	changes = slices.Clone(stored)
	for i := range changes {
		if c := &changes[i]; hasValue(c) {
			if c.Data, err = e.Plain(c.Path, c.Data); err != nil {
				return nil, err
			}
		}
	}
	return changes, nil
}
