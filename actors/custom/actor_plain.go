package custom

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"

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
	data = stored
	for _, d := range e.decoders {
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

	mu     sync.Mutex // also held during a call, unless the codec is concurrent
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
		env.ID, env.Place, env.Settings, env.decoders = d.stage.ID, d.stage.Place, d.stage.Settings, nil
		_, decode, err := d.stage.decoder.transforms(&env)
		if err != nil {
			return nil, err
		}
		d.decode = decode
	}
	if d.stage.decoder.concurrent() {
		unlock()
	}
	return d.decode.apply(path, data)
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
		follows := (c.Place == s.Place && k < i) || (c.Place == BeforeRequest && s.Place == BeforePrep)
		problem := fmt.Sprintf("stage %s receives the writes in %s after stage %s has encoded them, so it can neither check nor replace "+
			"their values: put %[1]s before %[3]s in the setting stages", s.ID, c.Settings.Text(pathKey), c.ID)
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

// withPlainValues returns a ProcessFunc that decodes the commits for process. A commit that cannot be decoded fails alone, so that an
// admin who skips it loses no other.
func (e *Env) withPlainValues(process ProcessFunc) ProcessFunc {
	return func(ctx context.Context, commits []Commit) error {
		plain := make([]Commit, 0, len(commits))
		for i, commit := range commits {
			if ctx.Err() != nil { // the codec is too slow for a batch of this size
				return &RetryError{Err: ctx.Err(), Failed: max(i/2, 1)}
			}
			var err error
			if commit.Changes, err = e.plainChanges(commit.Changes); err == nil {
				plain = append(plain, commit)
				continue
			}
			if i > 0 {
				if err := process(ctx, plain); err != nil {
					return err
				}
			}
			return &RetryError{Err: err, Done: i, Failed: 1}
		}
		return process(ctx, plain)
	}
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
