package recipes

import (
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

func TestNodeReplacedOnTheSameSessionBeforeItsFirstReadIsNotRemoved(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s, err := clienttest.Start(t, 1).Dial(t, client.Options{}).Conn.Session(ctx)
	if err != nil {
		t.Fatal(err)
	}
	first, second := &registeredNode{path: "/a"}, &registeredNode{path: "/a"}
	if err := first.create(ctx, s, []byte("first")); err != nil {
		t.Fatal(err)
	}
	if err := second.reconcile(ctx, s, &dataUpdate{data: []byte("second")}); err != nil {
		t.Fatal(err)
	}
	if err := first.remove(ctx); err != nil {
		t.Fatal(err)
	}
	if data, _, err := s.Get(ctx, "/a"); err != nil || string(data) != "second" {
		t.Fatalf("the node holds %q (%v), want the second registration's data", data, err)
	}
}
