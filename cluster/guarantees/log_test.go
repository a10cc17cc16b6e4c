package guarantees

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestTransactionDoesNotResembleARequestWithALongerPath(t *testing.T) {
	txn := &transaction{body: &messages.DeleteTxn{Path: "/f6"}}
	for path, want := range map[string]bool{"/f6": true, "/f64": false} {
		r := &request{op: messages.OpDelete, body: (&jute.PathVersion{Path: path}).Append(nil)}
		if got := txn.resembles(r); got != want {
			t.Errorf("for a delete of %s, resembles returns %t", path, got)
		}
	}
}
