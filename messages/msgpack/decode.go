package msgpack

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"sync"

	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// decoder uses the library to read primitive values, but builds structs and lists itself. The library's own decoding would allocate a
// list of whatever length the input claims, silently truncate integers, and accept floats, maps and nil where they are not valid.
type decoder struct {
	*msgpack.Decoder
	in *bytes.Reader
}

var decoders = sync.Pool{New: func() any {
	in := bytes.NewReader(nil)
	return &decoder{Decoder: msgpack.NewDecoder(in), in: in}
}}

// Decode decodes the output of Append into the struct that v points to. The struct must be zero initially, and data must have no
// trailing bytes. The result shares no memory with data. After an error, the contents of the struct are undefined.
func Decode(data []byte, v any) error {
	p := reflect.ValueOf(v).Elem()
	d := decoders.Get().(*decoder)
	d.in.Reset(data)
	err := d.value(p, layoutOf(p.Type()))
	if err == nil && d.in.Len() > 0 {
		err = fmt.Errorf("%d trailing bytes", d.in.Len())
	}
	d.in.Reset(nil)
	decoders.Put(d)
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (d *decoder) value(v reflect.Value, l *layout) error {
	c, err := d.PeekCode()
	if err != nil {
		return err
	}
	if c == msgpcode.Nil && (l.kind == reflect.Pointer || l.kind == reflect.Slice) {
		return d.DecodeNil() // v is already nil
	}
	if l.kind == reflect.Pointer {
		v.Set(reflect.New(l.elem.typ))
		return d.value(v.Elem(), l.elem)
	}
	if want, ok := beginsWith(c, l); !ok {
		return fmt.Errorf("found %s, expected %s at byte %d", codeName(c), want, d.offset())
	}
	switch l.kind {
	case reflect.Bool:
		b, err := d.DecodeBool()
		v.SetBool(b)
		return err
	case reflect.Int32, reflect.Int64:
		return d.int(v, c)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return d.uint(v)
	case reflect.String:
		b, err := d.bytes()
		v.SetString(string(b))
		return err
	case reflect.Struct:
		return d.fields(v, l)
	}
	if l.elem != nil {
		return d.slice(v, l)
	}
	b, err := d.bytes()
	v.SetBytes(b)
	return err
}

// beginsWith returns the msgpack type name for the layout and reports whether such a value can start with the code c.
func beginsWith(c byte, l *layout) (what string, ok bool) {
	switch l.kind {
	case reflect.Bool:
		return "a boolean", c == msgpcode.True || c == msgpcode.False
	case reflect.Int32, reflect.Int64:
		return "an integer", msgpcode.IsFixedNum(c) || c >= msgpcode.Uint8 && c <= msgpcode.Int64
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return "an unsigned integer", c <= msgpcode.PosFixedNumHigh || c >= msgpcode.Uint8 && c <= msgpcode.Uint64
	case reflect.String:
		return "a string", msgpcode.IsString(c)
	case reflect.Slice:
		if l.elem == nil {
			return "a byte string", msgpcode.IsBin(c)
		}
	}
	return "an array", msgpcode.IsFixedArray(c) || c == msgpcode.Array16 || c == msgpcode.Array32
}

func codeName(c byte) string {
	if c == msgpcode.Nil {
		return "nil"
	}
	return fmt.Sprintf("code %#x", c)
}

func (d *decoder) fields(v reflect.Value, l *layout) error {
	n, err := d.DecodeArrayLen()
	if err != nil {
		return err
	}
	if n != len(l.fields) {
		return fmt.Errorf("%v has %d fields, expected %d", l.typ, n, len(l.fields))
	}
	for i := range l.fields {
		f := &l.fields[i]
		if err := d.value(v.Field(f.index), f.layout); err != nil {
			return err
		}
	}
	return nil
}

// slice decodes a list. It allocates no more elements than the remaining bytes can hold.
func (d *decoder) slice(v reflect.Value, l *layout) error {
	n, err := d.DecodeArrayLen()
	if err != nil {
		return err
	}
	if uint(n) > uint(d.in.Len()/l.elem.least) { // a 32-bit int may have overflowed
		return fmt.Errorf("a list of %d items does not fit into the remaining %d bytes: %w", n, d.in.Len(), io.ErrUnexpectedEOF)
	}
	v.Set(reflect.MakeSlice(l.typ, n, n))
	for i := range n {
		if err := d.value(v.Index(i), l.elem); err != nil {
			return err
		}
	}
	return nil
}

// bytes reads a string or buffer, after checking that the input is long enough.
func (d *decoder) bytes() ([]byte, error) {
	n, err := d.DecodeBytesLen()
	if err != nil {
		return nil, err
	}
	if uint(n) > uint(d.in.Len()) {
		return nil, fmt.Errorf("need %d bytes at byte %d, but only %d remain: %w", n, d.offset(), d.in.Len(), io.ErrUnexpectedEOF)
	}
	b := make([]byte, n)
	return b, d.ReadFull(b)
}

func (d *decoder) int(v reflect.Value, c byte) error {
	n, err := d.DecodeInt64()
	if err != nil {
		return err
	}
	if c == msgpcode.Uint64 && n < 0 || v.OverflowInt(n) {
		return fmt.Errorf("integer overflows %v before byte %d", v.Type(), d.offset())
	}
	v.SetInt(n)
	return nil
}

func (d *decoder) uint(v reflect.Value) error {
	n, err := d.DecodeUint64()
	if err != nil {
		return err
	}
	if v.OverflowUint(n) {
		return fmt.Errorf("%d overflows %v before byte %d", n, v.Type(), d.offset())
	}
	v.SetUint(n)
	return nil
}

// offset returns the number of bytes read so far.
func (d *decoder) offset() int { return int(d.in.Size()) - d.in.Len() }
