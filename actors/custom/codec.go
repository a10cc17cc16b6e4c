package custom

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Codec describes a stage that stores the values of a subtree in another form than clients see, for example encrypted or compressed:
//
//	var compress = custom.Codec{
//		ID: "compress", Path: "/logs",
//		New: func(*custom.Env) (encode, decode custom.Transform, err error) { return deflate, inflate, nil },
//	}.Spec()
//
// The stage encodes each write at BeforePrep. A second instance with the ID <id>-replies and the same settings decodes each reply, before
// any other stage at BeforeReply receives it. Several codecs decode in the reverse order of their encoding. A codec never has the policy
// PassOn.
//
// All values of one request must be done within stage.<id>.limit. A client's burst delays another client by about 50 ms or two requests,
// or by up to 32 requests when slow ones follow quick ones. The reason for a rejection at BeforeProposal can quote a plain value, so the
// log omits it in a codec's subtree.
type Codec struct {
	ID   string // see Spec
	Help string // see Spec
	Path string // default of the key stage.<id>.path, the subtree whose values are encoded; empty means "/"
	Keys []Key  // additional settings
	// Concurrency is the number of requests that are encoded, and of replies that are decoded, at a time. A value above 1 declares that the
	// functions are safe for concurrent calls; stage.<id>.concurrency then overrides the number. Otherwise the calls into one instance never
	// overlap, whatever that key specifies. Sessions take turns in either case.
	Concurrency int
	// Validate checks the settings when the server starts; see Spec. It may be nil.
	Validate func(Settings) error
	// New returns the two directions. It is called for each instance, and again after a failure. Each stage that
	// calls Env.Plain, such as schema, has a further instance, which stops and fails with that stage. The history has one too. Instances
	// run concurrently, so state that they share needs a lock.
	//
	// An instance first decodes a few stored values. While that fails, it encodes nothing, and the server counts as lacking the codec. Let
	// decode return an error for a value that was written with another key, as an authenticated cipher does.
	New func(env *Env) (encode, decode Transform, err error)
}

// Transform returns the new form of a node's value, and may modify data. When a sequential node is created, path lacks the sequence
// number. Decoding also receives the values that were stored before the stage was enabled.
//
// An error fails the request, with its text as the reason. The code is the messages.ErrCode that the error wraps. Otherwise it is
// ErrBadArguments for a write and ErrSystemError for a read.
type Transform func(path string, data []byte) ([]byte, error)

// apply keeps an empty value from becoming null, as it would in a function that appends to a nil slice.
func (t Transform) apply(path string, data []byte) ([]byte, error) {
	result, err := t(path, data)
	if result == nil && len(data) == 0 {
		result = data
	}
	return result, err
}

// decoderSuffix ends the ID of a Codec's instance at BeforeReply.
const decoderSuffix = "-replies"

// Spec returns the stage that runs the codec.
func (c Codec) Spec() Spec {
	path := Key{Name: pathKey, Kind: KeyPath, Default: cmp.Or(c.Path, messages.RootPath), Help: "Root of the encoded subtree."}
	s := Spec{
		ID: c.ID, Help: c.Help, Place: BeforePrep, Keys: append([]Key{path}, c.Keys...), Validate: c.Validate, Values: true, Subtrees: true,
		Filter: codecFilter(messages.OpCreate, messages.OpSetData), Concurrency: c.Concurrency, codec: &c,
	}
	c.runIn(&s, messages.ErrBadArguments, c.newEncoder)
	return s
}

func codecFilter(ops ...messages.OpCode) func(Settings) Filter {
	return func(s Settings) Filter { return Filter{Ops: ops, Paths: []string{s.Text(pathKey)}} }
}

// checkValues returns an error if the Spec cannot replace values in the way that it declares.
func (s *Spec) checkValues() error {
	switch c := s.codec; {
	case s.Values && s.Place != BeforeRequest && s.Place != BeforePrep && s.Place != BeforeReply:
		return fmt.Errorf("values cannot be replaced at the hook point %v: use BeforeRequest or BeforePrep for writes, and BeforeReply for "+
			"replies", s.Place)
	case c == nil:
	case c.New == nil:
		return errors.New("a Codec needs New")
	case s.Policy != Refuse || s.Roles != nil || s.Place == BeforeReply:
		return errors.New("a Codec must encode every write: do not change the Policy, Roles or Place of its Spec")
	case c.Path != "" && !messages.ValidPath(c.Path):
		return fmt.Errorf("invalid Path %q: use an absolute path without a trailing slash, such as /app", c.Path)
	case slices.ContainsFunc(c.Keys, func(k Key) bool { return k.Name == pathKey }):
		return fmt.Errorf("invalid key name %q: every Codec already has this key", pathKey)
	}
	return nil
}

// checkPolicy returns an error if the configured policy would let values pass without their replacement.
func (s *Spec) checkPolicy(configured FailurePolicy) error {
	if s.Values && s.Policy == Refuse && configured == PassOn {
		return &SettingError{Key: policyKey.Name, Problem: "allowed: refuse; with pass, a failure would store or reveal values that the stage " +
			"must replace"}
	}
	return nil
}

// WithDecoders is low-level server plumbing. It returns the stages together with the instance at BeforeReply of each Codec. It returns an
// error, or sets Active.Warning, if a codec keeps another stage from working.
func WithDecoders(stages []Active) ([]Active, error) {
	stages = slices.Clone(stages)
	for i := range stages {
		if err := checkCodecOrder(stages, i); err != nil {
			return nil, err
		}
	}
	var decoders []Active
	for _, place := range []Place{BeforePrep, BeforeRequest} {
		for _, s := range slices.Backward(stages) {
			if s.codec == nil || s.Place != place {
				continue
			}
			if slices.ContainsFunc(stages, func(other Active) bool { return other.ID == s.ID+decoderSuffix }) {
				return nil, fmt.Errorf("duplicate stage id %s: stage %s needs it for decoding", s.ID+decoderSuffix, s.ID)
			}
			s.ID, s.Place, s.Filter, s.codec, s.decoder = s.ID+decoderSuffix, BeforeReply, codecFilter(messages.OpGetData), nil, s.codec
			s.decoder.runIn(&s.Spec, messages.ErrSystemError, s.decoder.newDecoder)
			decoders = append(decoders, s)
		}
	}
	at := slices.IndexFunc(stages, func(s Active) bool { return s.Place == BeforeReply })
	if at < 0 {
		at = len(stages)
	}
	return slices.Concat(stages[:at], decoders, stages[at:]), nil
}

func (c *Codec) transforms(env *Env) (encode, decode Transform, err error) {
	if encode, decode, err = c.New(env); err == nil && (encode == nil || decode == nil) {
		err = errors.New("the Codec's New returned a nil function")
	}
	return encode, decode, err
}

func (c *Codec) newEncoder(env *Env) (itemTransform, error) {
	encode, decode, err := c.transforms(env)
	if err != nil {
		return nil, err
	}
	root, check := env.Settings.Text(pathKey), startCodecCheck(env, env.ID, decode)
	return func(item *Item) error {
		if restoresStored(item.sent()) {
			return nil
		}
		for k, change := range item.Changes() {
			if change.Sequential && mayBecome(change.Path, root) {
				return fmt.Errorf("a sequential node at %s could become %s, whose value must be encoded", change.Path, root)
			}
			if !hasValue(&change) || !writesBelow(&change, root) || writesBelow(&change, messages.SystemPath) {
				continue
			}
			if check.failing.Load() {
				return fmt.Errorf("%w: %w", errUndecodable, messages.ErrSystemError)
			}
			data, err := encode.apply(change.Path, change.Data)
			if err != nil {
				return fmt.Errorf("%s: %w", change.Path, err)
			}
			item.ReplaceData(k, data)
		}
		return nil
	}, nil
}

// mayBecome reports whether appending a sequence number to prefix can produce path.
func mayBecome(prefix, path string) bool {
	const minDigits = 10
	return len(path) >= len(prefix)+minDigits && Access{Path: prefix, Scope: ScopeSequential}.Touches(path)
}

func (c *Codec) newDecoder(env *Env) (itemTransform, error) {
	_, decode, err := c.transforms(env)
	if err != nil {
		return nil, err
	}
	check := startCodecCheck(env, strings.TrimSuffix(env.ID, decoderSuffix), decode)
	return func(item *Item) error {
		for k, v := range item.Values() {
			data, err := decode.apply(v.Path, v.Data)
			if err != nil {
				check.suspect()
				return fmt.Errorf("%s: %w", v.Path, err)
			}
			item.ReplaceValue(k, data)
		}
		return nil
	}, nil
}
