//go:build full

package terminal

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// finiteInput is a terminal whose remaining input always arrives within the timeout.
type finiteInput struct{ io.Reader }

func (in finiteInput) ReadSoon(p []byte) (int, error) {
	n, _ := in.Read(p) // the end of the input is a timeout
	return n, nil
}

// FuzzKeys checks that the keys do not depend on how the input is divided into reads.
func FuzzKeys(f *testing.F) {
	f.Add("aé\x1b[A\x1b[1;5C\x1bb\xff\x1b[1\r\x1b[200~x\r\ny\x1b[201~\x1b[2")
	f.Fuzz(func(t *testing.T, input string) {
		input = strings.ReplaceAll(input, "\x03", "") // Ctrl-C aborts a paste only at the end of a read
		read := func(in io.Reader) (keys []string) {
			r := keyReader{in: finiteInput{in}}
			for k, err := r.next(); err == nil; k, err = r.next() {
				keys = append(keys, fmt.Sprint(k, r.pasted))
			}
			return keys
		}
		whole, single := read(strings.NewReader(input)), read(iotest.OneByteReader(strings.NewReader(input)))
		if !slices.Equal(whole, single) {
			t.Fatalf("in one read: %q; byte by byte: %q", whole, single)
		}
	})
}
