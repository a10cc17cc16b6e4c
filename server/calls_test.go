package server

import (
	"context"
	"io"
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/server/members"
)

// TestMembersCallEachOther calls all members of an ensemble over the channel that admin commands use.
func TestMembersCallEachOther(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 2, Observers: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	for n := 1; n <= 3; n++ {
		e.Server(n).members.Handle("test", func(_ context.Context, r *members.Request, answer io.Writer) error {
			_, err := io.WriteString(answer, strconv.Itoa(10*n+int(r.From)))
			return err
		})
	}
	for n := 1; n <= 3; n++ {
		for i, a := range members.AskAll[int](t.Context(), e.Server(n).members, "test", nil) {
			if want := 10*(i+1) + n; a.Err != nil || a.Value != want {
				t.Errorf("server %d asked: %+v, want %d", n, a, want)
			}
		}
	}
}
