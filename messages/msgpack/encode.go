package msgpack

import (
	"fmt"
	"sync"

	"github.com/vmihailenco/msgpack/v5"
)

// encoder is the library's encoder, writing to a byte slice.
type encoder struct {
	*msgpack.Encoder
	out []byte
}

var encoders = sync.Pool{New: func() any {
	e := &encoder{}
	e.Encoder = msgpack.NewEncoder(e)
	e.UseArrayEncodedStructs(true)
	e.UseCompactInts(true)
	return e
}}

// Write implements io.Writer.
func (e *encoder) Write(b []byte) (int, error) {
	e.out = append(e.out, b...)
	return len(b), nil
}

// WriteByte implements io.ByteWriter.
func (e *encoder) WriteByte(c byte) error {
	e.out = append(e.out, c)
	return nil
}

// Append appends the encoding of the struct that v points to. It panics on types that msgpack cannot encode, such as channels.
func Append(dst []byte, v any) []byte {
	e := encoders.Get().(*encoder)
	e.out = dst
	if err := e.Encode(v); err != nil {
		panic(fmt.Sprintf("msgpack: cannot encode %T: %v", v, err))
	}
	dst, e.out = e.out, nil
	encoders.Put(e)
	return dst
}
