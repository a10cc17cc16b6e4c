//go:build full

package commands

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

func TestRowsOfALongListing(t *testing.T) {
	const modified = 1700000000123
	child := client.Child{Name: "a\u202e b", Stat: client.Stat{DataLength: 1234567, NumChildren: 2, Mtime: modified}}
	var out strings.Builder
	list := (&Env{Out: &out}).List()
	add := func(c client.Child) {
		if err := list.Add(newChildJSON(c), nil); err != nil {
			t.Fatal(err)
		}
	}
	add(child)
	add(client.Child{Name: "7", Denied: true})
	date := time.UnixMilli(modified).Format(time.RFC3339)
	gap := strings.Repeat(" ", len(date)-len("MODIFIED"))
	want := "TYPE          BYTES  CHILDREN  VERSION  MODIFIED" + gap + "  NAME\n" +
		"persistent  1234567         2        0  " + date + `  a\u202e b` + "\n" +
		"denied            -         -        -  -       " + gap + "  7\n"
	if err := list.End(); err != nil || out.String() != want {
		t.Fatalf("got %v:\n%swant:\n%s", err, out.String(), want)
	}

	list = (&Env{Out: io.Discard}).List()
	if n := testing.AllocsPerRun(10*heldRows, func() { add(child) }); n > 40 {
		t.Errorf("a row takes %v allocations", n)
	}
}
