package trace

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/feature/trace"
)

func savedEvent() []byte {
	var file bytes.Buffer
	p := &printer{out: bufio.NewWriter(io.Discard)}
	p.saveTo(&file)
	p.print(&trace.Event{
		Type: trace.Request, Operation: "create", Path: "/app", Users: []string{"sasl:ann"}, DurationUs: 10,
		Steps: []trace.Step{{Actor: "prep", WorkUs: 5}},
	})
	_ = p.flush()
	return file.Bytes()
}

func readTrace(t *testing.T, in io.Reader, out io.Writer) error {
	c := &cobra.Command{}
	c.SetIn(in)
	return (&options{from: "-"}).read(t.Context(), c, trace.Filter{}, &printer{out: bufio.NewWriter(out), notices: io.Discard, steps: true})
}

func TestDamagedLengthIsReportedAfterTheEarlierEvents(t *testing.T) {
	one := savedEvent()
	for _, key := range []string{"steps", "users", "path"} {
		damaged := bytes.Clone(one)
		damaged[bytes.Index(one, []byte(key))+len(key)] = 0xdd
		var out strings.Builder
		err := readTrace(t, io.MultiReader(bytes.NewReader(one), bytes.NewReader(damaged)), &out)
		if !strings.Contains(fmt.Sprint(err), fmt.Sprintf("no valid event at byte %d:", len(one))) || !strings.Contains(out.String(), "/app") {
			t.Errorf("damage in %s: %v, after the output %q", key, err, out.String())
		}
	}
}

func TestEventsArePrintedBeforeTheInputEnds(t *testing.T) {
	var out strings.Builder
	if err := readTrace(t, io.MultiReader(bytes.NewReader(savedEvent()), &outputCheck{t, &out}), &out); err != nil {
		t.Error(err)
	}
}

// outputCheck is the end of an input. It fails the test if it is reached before an event has been printed.
type outputCheck struct {
	t   *testing.T
	out *strings.Builder
}

func (c *outputCheck) Read([]byte) (int, error) {
	if !strings.Contains(c.out.String(), "create /app") {
		c.t.Error("the first event waits for more input")
	}
	return 0, io.EOF
}

func TestReadErrorIsNotCalledDamage(t *testing.T) {
	broken := &fs.PathError{Op: "read", Path: "file", Err: errors.New("input/output error")}
	if err := readTrace(t, io.MultiReader(bytes.NewReader(savedEvent()), iotest.ErrReader(broken)), io.Discard); !errors.Is(err, broken) {
		t.Errorf("the error is %v", err)
	}
}

func FuzzSavedTrace(f *testing.F) {
	f.Add(bytes.Repeat(savedEvent(), 2))
	f.Add([]byte("\x81\xa5steps\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		p := &printer{out: bufio.NewWriter(io.Discard), notices: io.Discard, steps: true}
		err := (&options{from: "file"}).replay(bytes.NewReader(data), trace.Filter{}, p)
		if err != nil && !strings.HasPrefix(err.Error(), "read file: no valid event at byte ") {
			t.Fatal(err)
		}
	})
}
