package join

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestProgressWithMoreServersThanExpected(t *testing.T) {
	m, err := messages.ParseMembership("server.1=a:2888:3888\nserver.2=b:2888:3888\nversion=0")
	if err != nil {
		t.Fatal(err)
	}
	for expect, want := range map[int]string{1: "found 2 servers (bootstrapExpect is 1)", 2: "found 2 of 2 servers"} {
		b := &Bootstrap{}
		b.Expect = expect
		if got := b.progress([]founder{{line: m.Members[0]}, {line: m.Members[1]}}); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
