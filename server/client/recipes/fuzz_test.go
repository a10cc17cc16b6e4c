package recipes

import (
	"bytes"
	"net/url"
	"strconv"
	"strings"
	"testing"
)

// FuzzNodes parses the names and the data that other clients may store below a recipe's node.
func FuzzNodes(f *testing.F) {
	queue := queueLayout{framed: true}
	f.Add("_c_1-lock--2147483648", queue.encode([]byte("a"), nil))
	f.Add("x__lock__0000000007", []byte(`{"name":"a","address":"::1","port":80,"payload":{"a":1},"enabled":false}`))
	f.Add(url.QueryEscape("dubbo://h:20880/a.B?enabled=false&x=%&timestamp=5"), []byte{0, 1, 0, 1, 1, 0xff, 0xff, 0xff, 0xff, 2})
	f.Fuzz(func(t *testing.T, name string, data []byte) {
		if bodies, err := queue.decode(data); err == nil && !bytes.HasPrefix(data, queue.encode(bodies...)) {
			t.Errorf("%x yields the messages %x", data, bodies)
		}
		if c, ok := parseContender(name); ok && !strings.HasSuffix(name, strings.TrimLeft(strconv.FormatInt(c.sequence, 10), "-0")) {
			t.Errorf("%q has the sequence number %d", name, c.sequence)
		}
		if p, err := parseDubboProvider("a.B", name); err == nil && (p.Address == "" || p.validatePorts() != nil) {
			t.Errorf("%q yields the provider %+v", name, p)
		}
		if instance, err := parseInstance("id", data); err == nil {
			written, err := instance.MarshalJSON()
			again, readErr := parseInstance("id", written)
			if rewritten, _ := again.MarshalJSON(); err != nil || readErr != nil || !bytes.Equal(rewritten, written) {
				t.Errorf("%s is read back as %s: %v, %v", written, rewritten, err, readErr)
			}
		}
	})
}
