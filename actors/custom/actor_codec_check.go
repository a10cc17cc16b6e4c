package custom

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	maxCodecSamples    = 16
	codecCheckInterval = time.Second
)

var errUndecodable = errors.New("the codec cannot decode the stored values, so its key or settings may be wrong")

// codecCheck tests one instance of a codec against the stored values. It fails if a sample causes an error and no sample is decoded: one
// damaged value must not disable the codec, and a value that is returned unchanged proves nothing.
type codecCheck struct {
	env    *Env
	id     string
	decode Transform

	failing      atomic.Bool // the check repeats until it no longer fails
	inconclusive atomic.Bool // the check has found no encoded value
}

func startCodecCheck(env *Env, id string, decode Transform) *codecCheck {
	k := &codecCheck{env: env, id: id, decode: decode}
	k.run()
	return k
}

// suspect repeats an inconclusive check after a read has failed.
func (k *codecCheck) suspect() {
	if k.inconclusive.Swap(false) {
		k.env.After(codecCheckInterval, k.run)
	}
}

// run is a callback that releases no items.
func (k *codecCheck) run() []Item {
	var newer, older []Value
	k.env.Read(func(t *tree.Tree) { newer, older = codecSamples(t, k.id) })
	decoded, err := k.try(newer)
	if !decoded && err == nil {
		decoded, err = k.try(older)
		// The older values may be plain, which explains the error if the codec rejects plain values.
		if err != nil && !k.acceptsPlain(older[0].Path) {
			err = nil
		}
	}
	k.failing.Store(err != nil)
	k.env.stats.undecodable.Store(err != nil)
	k.inconclusive.Store(!decoded && err == nil)
	if err != nil {
		k.env.ReportFailure(fmt.Errorf("%w: %w", errUndecodable, err))
		k.env.After(codecCheckInterval, k.run)
	}
	return nil
}

// try reports whether the codec decodes one of the samples, and otherwise returns the last error. It leaves most of the stage's limit.
func (k *codecCheck) try(samples []Value) (decoded bool, last error) {
	e := k.env
	outer := e.decoders[:max(slices.IndexFunc(e.decoders, func(d *plainDecoder) bool { return d.stage.ID == k.id+decoderSuffix }), 0)]
	untilUs := e.Clock.MonoUs() + e.Settings.Duration(limitKey.Name).Microseconds()/10
	for _, v := range samples {
		stored, err := contained(func(path string, data []byte) ([]byte, error) { return e.decode(outer, path, data) }, v.Path, v.Data)
		if err != nil {
			continue // the other codec has its own check
		}
		plain, err := contained(k.decode, v.Path, bytes.Clone(stored))
		if err != nil {
			last = fmt.Errorf("%s: %w", v.Path, err)
		} else if !bytes.Equal(plain, stored) {
			return true, nil
		}
		if e.Clock.MonoUs() > untilUs {
			break
		}
	}
	return false, last
}

func (k *codecCheck) acceptsPlain(path string) bool {
	const text = "a value that was stored before the codec was enabled"
	plain, err := contained(k.decode, path, []byte(text))
	return err == nil && string(plain) == text
}

// contained turns a panic into an error, so that one stored value cannot keep every instance from starting.
func contained(t Transform, path string, data []byte) (result []byte, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic: %v", reason)
		}
	}()
	return t(path, data)
}

// codecSamples returns values from the recorded subtrees of a codec that are newer and older than its record. It omits the older ones if
// the codec was ever retired, because they may belong to a former key. A restore gives all nodes one mzxid; their values count as newer.
func codecSamples(t *tree.Tree, id string) (newer, older []Value) {
	roots := slices.DeleteFunc(RecordedCodecs(t), func(c CodecRecord) bool { return c.ID != id })
	record, _ := t.LookupString(messages.CodecsPath + "/" + id)
	system, _ := t.LookupString(messages.SystemPath)
	var restored []Value
	var visit func(tree.Node) bool
	visit = func(n tree.Node) bool {
		switch {
		case n == system:
			return true
		case n.DataLength() == 0:
		case n.Mzxid() > record.Mzxid():
			newer = append(newer, Value{Path: n.Path(), Data: n.Data()})
		case n.Mzxid() == record.Mzxid() && len(restored) < maxCodecSamples:
			restored = append(restored, Value{Path: n.Path(), Data: n.Data()})
		case len(older) < maxCodecSamples && int(record.Version()) < len(roots): // each change of the record has added a root
			older = append(older, Value{Path: n.Path(), Data: n.Data()})
		}
		if len(newer) < maxCodecSamples {
			n.Children(visit)
		}
		return len(newer) < maxCodecSamples
	}
	for _, c := range roots {
		if root, ok := t.LookupString(c.Path); ok {
			visit(root)
		}
	}
	return append(newer, restored...), older
}
