package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestLatestWarnings(t *testing.T) {
	const log = `{"level":"warn","component":"log","ms":1200,"time":"2026-01-02T03:04:05.000Z","message":"slow fsync"}
{"level":"info","message":"the word \"warn\" does not make a warning"}
2026-01-02 WRN not JSON
{"level":"error","error":"dial https://ann:hunter2@example.com","paths":["/a"],"message":"failed"}
{"level":"warn","password":"hunter2","message":"rejected"}
{"level":"warn","component":"log","ms":1200,"time":"2026-01-02T03:04:07.000Z","message":"slow fsync"}
`
	want := []Warning{
		{Time: time.Date(2026, 1, 2, 3, 4, 7, 0, time.UTC), Level: "warn", Component: "log", Text: "slow fsync ms=1200", Count: 2},
		{Level: "warn", Text: "rejected password=***", Count: 1},
		{Level: "error", Text: `failed error=dial https://ann:***@example.com paths=["/a"]`, Count: 1},
	}
	if got := latestWarnings([]byte(log)); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLatestWarningsAreBounded(t *testing.T) {
	var log []byte
	for i := range 2 * maxWarnings {
		log = fmt.Appendf(log, `{"level":"warn","message":"line %d"}`+"\n", i)
	}
	log = fmt.Appendf(log, `{"level":"warn","message":"%s"}`+"\n", strings.Repeat("€", maxWarningBytes))
	got := latestWarnings(log)
	if len(got) != maxWarnings || got[1].Text != fmt.Sprint("line ", 2*maxWarnings-1) {
		t.Fatalf("got %d warnings, want the latest %d: %+v", len(got), maxWarnings, got[1:])
	}
	if text := got[0].Text; len(text) > maxWarningBytes+len("…") || !utf8.ValidString(text) {
		t.Errorf("the long warning has %d bytes or is not valid UTF-8", len(text))
	}
}
