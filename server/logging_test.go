package server

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
)

var logInstant = time.Date(2024, 2, 29, 12, 30, 15, 123456789, time.UTC)

func fixedNow() time.Time { return logInstant }

func newTestLogger(t *testing.T, out *bytes.Buffer, level, format string, terminal bool) zerolog.Logger {
	t.Helper()
	logger, err := NewLogger(out, config.Logging{Level: level, Format: format}, terminal, fixedNow)
	if err != nil {
		t.Fatal(err)
	}
	return logger
}

func TestJSONLines(t *testing.T) {
	var out bytes.Buffer
	logger := Component(newTestLogger(t, &out, "info", "auto", false), "conn")
	logger.Debug().Msg("hidden")
	logger.Warn().Int("port", 7).Msg("seen")
	var line map[string]any
	if err := json.Unmarshal(out.Bytes(), &line); err != nil {
		t.Fatalf("%q is not one line of JSON: %v", out.String(), err)
	}
	want := map[string]any{
		"time": "2024-02-29T12:30:15.123Z", "level": "warn", "component": "conn", "message": "seen", "port": 7.0,
	}
	for k, v := range want {
		if line[k] != v {
			t.Errorf("%s is %v, want %v", k, line[k], v)
		}
	}
}

func TestConsoleLinesAreAligned(t *testing.T) {
	var out bytes.Buffer
	logger := newTestLogger(t, &out, "trace", "console", false)
	first, second := Component(logger, "conn"), Component(logger, "snapshot")
	first.Info().Str("session", "0x1").Msg("one")
	second.Error().Msg("two\nforged \x1b[31mline")
	logger.Info().Msg("three")
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	if len(lines) != 3 {
		t.Fatalf("%d lines, want 3: %q", len(lines), out.String())
	}
	column := strings.Index(lines[0], "one")
	for i, word := range []string{"one", "two", "three"} {
		if strings.Index(lines[i], word) != column {
			t.Errorf("message of %q begins elsewhere than in %q", lines[i], lines[0])
		}
	}
	if !strings.Contains(lines[0], "session=0x1") || strings.Contains(lines[0], "component=") {
		t.Errorf("fields of %q", lines[0])
	}
	if strings.Contains(out.String(), "\x1b") {
		t.Errorf("escape sequences without a terminal: %q", out.String())
	}
}

// TestLinesObeyNobody: what clients chose stands in lines that people read in a terminal.
func TestLinesObeyNobody(t *testing.T) {
	const path = "/a\x1b[31m\n2024 forged\u009b\u202e"
	for _, format := range []string{"json", "auto", "console"} {
		var out bytes.Buffer
		logger := newTestLogger(t, &out, "info", format, false)
		logger.Info().Str("path", path).Msg("seen " + path)
		if strings.Count(out.String(), "\n") != 1 || strings.ContainsAny(out.String(), "\x1b\u009b\u202e") {
			t.Errorf("%s: %q", format, out.String())
		}
		var line map[string]any
		if format != "console" && (json.Unmarshal(out.Bytes(), &line) != nil || line["path"] != path) {
			t.Errorf("%s: the path is %q", format, line["path"])
		}
	}
}

func TestConsoleFormatEscapesEveryPartOfALine(t *testing.T) {
	const s = "\x1bc\u009b2J\u202e\x7f\n\r\u2028"
	colors := regexp.MustCompile("\x1b\\[[0-9]+m")
	values := []any{s, []string{s}, map[string]any{s: []string{s}}}
	for _, terminal := range []bool{false, true} {
		for _, name := range []string{"user", "error", "component", "level", "time", "message", "caller", s} {
			for _, value := range values {
				var out bytes.Buffer
				logger := zerolog.New(consoleWriter(&out, terminal))
				logger.Info().Interface(name, value).Send()
				line := strings.TrimSuffix(colors.ReplaceAllString(out.String(), ""), "\n")
				if line == "" || line != text.Printable(line) {
					t.Errorf("the field %q with %q is printed as %q", name, value, line)
				}
			}
		}
	}
	var out bytes.Buffer
	logger := newTestLogger(t, &out, "info", "console", false)
	logger.Info().Strs("users", []string{"a\u009b", "é<"}).Int("n", 1).Send()
	if want := `n=1 users=["a\u009b","é<"]`; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %s", out.String(), want)
	}
}

func TestLibraryFieldsHaveTheTypesOfTheServers(t *testing.T) {
	var out bytes.Buffer
	bridge := NewSlogBridge(newTestLogger(t, &out, "debug", "json", false))
	bridge.Info("event", "id", "abc", "actor", struct{ ID string }{"peer"}, "reason", []int{1}, "throttled", 2)
	if want := `"system_id":"abc","actor":"{peer}","reason":"[1]","throttled":2`; !strings.Contains(out.String(), want) {
		t.Errorf("got %s, want %s", out.String(), want)
	}
}

func TestLoggerRefusesUnknownWords(t *testing.T) {
	for _, c := range []config.Logging{{Level: "loud", Format: "json"}, {Format: "json"}, {Level: "info", Format: "xml"}} {
		if _, err := NewLogger(&bytes.Buffer{}, c, false, fixedNow); err == nil || !strings.Contains(err.Error(), ": use ") {
			t.Errorf("%+v: error %v", c, err)
		}
	}
}

func TestOpenLogAppends(t *testing.T) {
	path := filepath.Join(t.TempDir(), "troupe.log")
	for range 2 {
		l, err := openLog(config.Logging{Level: "info", Format: "auto", File: path}, fixedNow)
		if err != nil {
			t.Fatal(err)
		}
		l.logger.Info().Msg("started")
		if err := l.close(); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil || strings.Count(string(text), `"message":"started"`) != 2 {
		t.Errorf("file holds %q, %v; want two lines of JSON", text, err)
	}
	if _, err := openLog(config.Logging{Level: "info", Format: "json", File: filepath.Dir(path)}, fixedNow); err == nil {
		t.Error("a folder was opened as log file")
	}
}

func TestSlogBridge(t *testing.T) {
	var out bytes.Buffer
	bridge := NewSlogBridge(newTestLogger(t, &out, "info", "json", false)).With("system", "s").WithGroup("g")
	bridge.Info("life cycle")
	bridge.Warn("odd", "pid", "p1")
	text := out.String()
	if strings.Contains(text, "life cycle") {
		t.Error("notices of the library reach the operator")
	}
	if strings.Count(text, `"time":`) != 1 || !strings.Contains(text, `"time":"2024-02-29T12:30:15.123Z"`) {
		t.Errorf("the time must be the injected one, once: %s", text)
	}
	for _, part := range []string{`"component":"actors"`, `"level":"warn"`, `"g.pid":"p1"`, `system":"s"`, `"message":"odd"`} {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %s", text, part)
		}
	}
	out.Reset()
	debug := NewSlogBridge(newTestLogger(t, &out, "debug", "json", false))
	debug.Info("life cycle")
	if !strings.Contains(out.String(), "life cycle") {
		t.Error("with debug the notices must pass")
	}
	out.Reset()
	late := &messages.Request{Body: []byte("hunter2")}
	debug.With("message", late).Info("[DeadLetter]", "message", late)
	if text := out.String(); !strings.Contains(text, "*messages.Request") || strings.Contains(text, "Body") {
		t.Errorf("a message is logged with more than its type: %s", text)
	}
	out.Reset()
	quiet := NewSlogBridge(newTestLogger(t, &out, "error", "json", false))
	quiet.Warn("odd")
	if quiet.Enabled(t.Context(), slog.LevelWarn) || out.Len() > 0 {
		t.Error("the bridge must not lower the level of the log")
	}
}

// TestWarningsOutlastOtherLines checks that the console finds a warning as JSON, whatever the log's format and however busy it is.
func TestWarningsOutlastOtherLines(t *testing.T) {
	l, err := openLog(config.Logging{Level: "info", Format: "console", File: filepath.Join(t.TempDir(), "troupe.log")}, fixedNow)
	if err != nil {
		t.Fatal(err)
	}
	l.logger.Warn().Msg("slow fsync")
	for range 20 {
		l.logger.Info().Msg(strings.Repeat("x", 32<<10))
	}
	if kept := string(l.warnings.Lines()); !strings.Contains(kept, `"message":"slow fsync"`) || strings.Contains(kept, "xxx") {
		t.Errorf("the kept warnings are %.200q", kept)
	}
	if strings.Contains(string(l.recent.Lines()), "slow fsync") {
		t.Error("the other lines did not displace the warning, so the test proves nothing")
	}
	_ = l.close() // a slow disk may exceed the time limit for flushing, which is irrelevant here
}
