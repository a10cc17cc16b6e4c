package pack

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

var update = flag.Bool("update", false, "add the frames that are missing in "+goldenFile)

const (
	goldenFile = "testdata/frames.txt"
	goldenHead = "# Frames of each type of message: name, variant, bytes. Servers of two releases serve in one ensemble, and logs outlive\n" +
		"# releases, so a line that is here never changes. After a new type of message:\n" +
		"#   go test ./messages/pack -run TestFramesNeverChange -update\n"
	goldenVariants = 6
)

// TestFramesNeverChange compares the frames of all messages with recorded frames, and decodes the recorded ones.
func TestFramesNeverChange(t *testing.T) {
	recorded := map[string]string{}
	text, err := os.ReadFile(goldenFile)
	if err != nil && !*update {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if name, frame, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			recorded[name] = frame
		}
	}
	missing := []byte{}
	for _, r := range registered {
		for variant := range goldenVariants {
			msg := goldenMessage(reflect.TypeOf(r.zero), variant)
			name := fmt.Sprintf("%v %d", r.code, variant)
			frame, err := Encode(nil, msg)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if recorded[name] == "" {
				missing = fmt.Appendf(missing, "%s: %x\n", name, frame)
				continue
			}
			want, err := hex.DecodeString(recorded[name])
			if err != nil || !bytes.Equal(frame, want) {
				t.Errorf("%s: %+v is\n%x, recorded is\n%x %v", name, msg, frame, want, err)
			}
			if got, rest, err := decodeValue(want); err != nil || len(rest) > 0 || !reflect.DeepEqual(got, msg) {
				t.Errorf("%s reads as\n%+v, %d bytes left, %v; it was\n%+v", name, got, len(rest), err, msg)
			}
		}
	}
	if len(missing) == 0 {
		return
	}
	if !*update {
		t.Fatalf("not in %s, which says how to add them:\n%s", goldenFile, missing)
	}
	if len(text) == 0 {
		text = []byte(goldenHead)
	}
	if err := os.WriteFile(goldenFile, append(text, missing...), 0o644); err != nil {
		t.Fatal(err)
	}
}

// goldenMessage deterministically fills a message of the given type. In variant 0 all fields are zero or nil, in variant 1 lists are
// empty, and the other variants cover the boundaries of the encoding.
func goldenMessage(typ reflect.Type, variant int) any {
	f := filler{variant: variant, state: uint64(variant), long: variant == goldenVariants-1}
	f.next(2) // adjacent seeds produce similar first numbers
	if reflect.PointerTo(typ).Implements(txnBody) {
		return f.txn(typ)
	}
	v := reflect.New(typ).Elem()
	f.fill(v)
	return v.Interface()
}

// filler has its own random number generator, so that no library release can change its sequence.
type filler struct {
	variant int
	state   uint64
	long    bool // the next list is too long for the shortest array header
}

func (f *filler) next(n int) int {
	f.state = f.state*6364136223846793005 + 1442695040888963407
	return int(f.state >> 33 % uint64(n))
}

// length returns the length of the next list, or -1 for a nil list.
func (f *filler) length(longest int) int {
	if f.variant < 2 {
		return f.variant - 1
	}
	if f.long {
		f.long = false
		return 16
	}
	return []int{-1, 0, 1, 1, longest, longest}[f.next(6)]
}

func (f *filler) number() int64 {
	if f.variant < 2 {
		return 0
	}
	n := int64(1)<<f.next(64) - int64(f.next(2)) // both sides of each power of two
	if f.next(2) == 0 {
		return -n
	}
	return n
}

func (f *filler) bytes() []byte {
	n := f.length(2)
	if n < 0 {
		return nil
	}
	if f.variant >= 2 {
		n = []int{0, 1, 15, 31, 32, 255, 256}[f.next(7)]
	}
	return bytes.Repeat([]byte{'a' + byte(f.next(26))}, n)
}

func (f *filler) fill(v reflect.Value) {
	if p, ok := v.Addr().Interface().(*messages.Proposal); ok {
		f.proposal(p)
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(f.number()&1 != 0)
	case reflect.Int32, reflect.Int64:
		v.SetInt(f.number())
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(f.number()))
	case reflect.String:
		v.SetString(string(f.bytes()))
	case reflect.Pointer:
		if f.length(1) >= 0 {
			v.Set(reflect.New(v.Type().Elem()))
			f.fill(v.Elem())
		}
	case reflect.Slice:
		f.list(v)
	case reflect.Struct:
		for i := range v.NumField() {
			if isEncoded(v.Type().Field(i)) {
				f.fill(v.Field(i))
			}
		}
	default:
		panic("nothing to fill in for " + v.Type().String())
	}
}

// isEncoded reports whether a field is sent between servers.
func isEncoded(f reflect.StructField) bool { return f.IsExported() && f.Tag.Get("msgpack") != "-" }

func (f *filler) list(v reflect.Value) {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		v.SetBytes(f.bytes())
		return
	}
	n := f.length(2)
	if n < 0 {
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), n, n))
	for i := range n {
		f.fill(v.Index(i))
	}
}

func (f *filler) proposal(p *messages.Proposal) {
	f.fill(reflect.ValueOf(&p.Header).Elem())
	p.Body = f.txn(txnTypes[f.next(len(txnTypes))])
	p.Origin, p.Ticket = messages.ServerID(f.number()), messages.RequestID(f.number())
	data, err := messages.EncodeTxn(&p.Header, p.Body)
	if err != nil {
		panic(err)
	}
	p.Encoded = data
}

// txn builds a transaction body. Its lists are never nil, because nil and empty lists have the same encoding.
func (f *filler) txn(typ reflect.Type) messages.TxnBody {
	if typ == reflect.TypeFor[messages.MultiTxn]() {
		m := &messages.MultiTxn{Ops: []messages.MultiOp{}}
		for range f.length(4) {
			op := messages.MultiOp{Op: messages.OpCode(f.number())}
			if f.next(4) > 0 { // otherwise a check
				op.Body = f.txn(txnTypes[f.next(len(txnTypes)-1)])
			}
			m.Ops = append(m.Ops, op)
		}
		return m
	}
	v := reflect.New(typ)
	f.fill(v.Elem())
	if c, ok := v.Interface().(*messages.CreateTxn); ok { // the recorded frames have counts of 32 bits
		c.ParentCreates = int64(int32(c.ParentCreates))
	}
	return withLists(v.Interface().(messages.TxnBody))
}
