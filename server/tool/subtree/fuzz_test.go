package subtree

import (
	"bytes"
	"reflect"
	"testing"
)

// FuzzParseLine checks that a node of an export is the same after it is exported and imported again.
func FuzzParseLine(f *testing.F) {
	f.Add([]byte(`{"path":"a/b","data":"x","acl":["digest:a:b:cdr"],"kind":"ttl","ttl":5,"ctime":"2026-01-02 03:04:05+01:00"}`))
	f.Add([]byte(`{"path":".","dataBase64":"/w==","kind":"ephemeral","session":"0x7","creates":-1,"mtime":253402300800000}`))
	f.Add([]byte(`{"format":"troupe-export/1",}`))
	read := func(text []byte) (*Node, error) {
		l, err := parseLine(text)
		if err != nil || l.Path == nil {
			return nil, err
		}
		return l.node()
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		n, err := read(text)
		if err != nil || n == nil {
			return
		}
		var written bytes.Buffer
		err = writeLine(&written, newNodeLine(n))
		line := written.Bytes()
		if again, readErr := read(line); err != nil || readErr != nil || !reflect.DeepEqual(again, n) {
			t.Fatalf("%+v is written as %s and read back as %+v: %v, %v", n, line, again, err, readErr)
		}
	})
}
