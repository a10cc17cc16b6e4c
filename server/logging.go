package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/mattn/go-isatty"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/process"
)

// componentField names the part of the server that a line comes from; the console shows it as a column.
const componentField = "component"

// logTimeFormat has milliseconds and the zone, so that lines of several servers can be merged by sorting.
const logTimeFormat = "2006-01-02T15:04:05.000Z07:00"

// logPatience is how long the end of a process waits for who reads its log.
const logPatience = time.Second

// logOutput is a logger with the place that it writes to.
type logOutput struct {
	logger zerolog.Logger
	out    *process.OutputWriter
	file   string // "": standard error
	parsed bool   // the lines are JSON and do not go to a terminal, so a program probably reads them
	recent process.Recent
	// warnings keeps the lines of level warn and higher, always as JSON. In recent, a busy audit log would displace them within seconds.
	warnings process.Recent
}

// warningSource returns the function that provides the log lines in which the console finds warnings, or nil.
func (o *Options) warningSource() func() []byte {
	if o.warnings != nil {
		return o.warnings
	}
	return o.RecentLog
}

func openLog(c config.Logging, now func() time.Time) (*logOutput, error) {
	l := &logOutput{file: c.File}
	terminal := false
	if c.File == "" {
		terminal = isatty.IsTerminal(os.Stderr.Fd())
	}
	l.parsed = !terminal && c.Format != "console"
	// A line on lost lines is of the log's own format, and no level leaves it out.
	var line bytes.Buffer
	always := c
	always.Level = "info"
	reporter, err := NewLogger(&line, always, terminal, now)
	if err != nil {
		return nil, err
	}
	if c.File == "" {
		l.out = process.Stderr()
	} else {
		f, err := openLogFile(c.File)
		if err != nil {
			return nil, err
		}
		l.out = process.NewOutputWriter(f)
	}
	l.out.Report(func(lines int, cause error) []byte {
		line.Reset()
		lost := Component(reporter, "log")
		lost.Warn().Int("lines", lines).Err(cause).Msg("log lines were dropped here")
		return line.Bytes()
	})
	out, err := formatWriter(io.MultiWriter(l.out, &l.recent), c.Format, terminal)
	if err != nil {
		return l, err
	}
	warnings := &zerolog.FilteredLevelWriter{Writer: zerolog.LevelWriterAdapter{Writer: &l.warnings}, Level: zerolog.WarnLevel}
	l.logger, err = NewLogger(io.Discard, c, terminal, now)
	l.logger = l.logger.Output(zerolog.MultiLevelWriter(warnings, out))
	return l, err
}

func openLogFile(name string) (*os.File, error) {
	// 0640: the log names clients and paths, which is nothing for other users of the machine.
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return nil, fmt.Errorf("log.file: cannot open %s for appending: %w", name, err)
	}
	return f, nil
}

// reopen goes on in a new file of the same name, once a log rotator has renamed the old one. Standard error stays what it is.
func (l *logOutput) reopen() error {
	if l.file == "" {
		return nil
	}
	f, err := openLogFile(l.file)
	if err != nil {
		return err
	}
	l.out.Replace(f)
	return nil
}

func (l *logOutput) close() error {
	end := l.out.Close
	if l.file == "" {
		end = l.out.Flush // others write there as well
	}
	if !end(logPatience) {
		return fmt.Errorf("failed to flush the log within %v", logPatience)
	}
	return nil
}

// NewLogger makes a logger that writes to out. terminal tells whether a person reads along; it decides the format "auto",
// and colours. The error names level or format if it is not one of the configuration's words.
func NewLogger(out io.Writer, c config.Logging, terminal bool, now func() time.Time) (zerolog.Logger, error) {
	level, err := zerolog.ParseLevel(c.Level)
	if err != nil || c.Level == "" {
		return zerolog.Nop(), fmt.Errorf("invalid log.level %q: use trace, debug, info, warn or error", c.Level)
	}
	if out, err = formatWriter(out, c.Format, terminal); err != nil {
		return zerolog.Nop(), err
	}
	return zerolog.New(out).Level(level).Hook(&timestampHook{now: now}), nil
}

// formatWriter returns a writer that converts a logger's JSON lines to the given format.
func formatWriter(out io.Writer, format string, terminal bool) (io.Writer, error) {
	switch {
	case format == "console", format == "auto" && terminal:
		return consoleWriter(out, terminal), nil
	case format == "json", format == "auto":
		return printableWriter{out}, nil
	}
	return nil, fmt.Errorf("invalid log.format %q: use auto, console or json", format)
}

// timestampHook adds the time to each line. It replaces the library's hook, which reads a global clock in a global format.
type timestampHook struct {
	now  func() time.Time
	last atomic.Pointer[logTime] // a busy audit log writes hundreds of lines in each millisecond
}

type logTime struct {
	unixMs int64
	text   string
}

// Run implements zerolog.Hook.
func (h *timestampHook) Run(e *zerolog.Event, _ zerolog.Level, _ string) {
	now, last := h.now(), h.last.Load()
	if last == nil || last.unixMs != now.UnixMilli() {
		last = &logTime{now.UnixMilli(), now.UTC().Format(logTimeFormat)}
		h.last.Store(last)
	}
	e.Str(zerolog.TimestampFieldName, last.text)
}

// Component is the logger for one part of the server.
func Component(logger zerolog.Logger, name string) zerolog.Logger {
	return logger.With().Str(componentField, name).Logger()
}

// componentWidth is the width of the component's column; names of parts are shorter.
const componentWidth = 10

// consoleWriter aligns time, level, component and message; the other fields follow as key=value.
func consoleWriter(out io.Writer, colors bool) io.Writer {
	w := zerolog.ConsoleWriter{
		Out:           out,
		NoColor:       !colors,
		PartsOrder:    []string{zerolog.TimestampFieldName, zerolog.LevelFieldName, componentField, zerolog.MessageFieldName},
		FieldsExclude: []string{componentField},
	}
	w.FormatTimestamp = func(v any) string {
		text, _ := v.(string)
		t, err := time.Parse(logTimeFormat, text)
		if err != nil {
			return text
		}
		return t.Local().Format("2006-01-02 15:04:05.000")
	}
	w.FormatPartValueByName = func(v any, _ string) string { return fmt.Sprintf("%-*s", componentWidth, cmp.Or(v, "")) }
	w.FormatMessage = func(v any) string { return fmt.Sprintf("%s", cmp.Or(v, "")) }
	// The library quotes only the string values that follow the message. It prints names, columns, lists and objects unescaped.
	w.FormatPrepare = func(fields map[string]any) error {
		for name, value := range fields {
			switch v := value.(type) {
			case string:
				if slices.Contains(w.PartsOrder, name) {
					fields[name] = text.Printable(strings.ReplaceAll(v, "\t", " "))
				}
			case []any, map[string]any:
				s, _ := zerolog.InterfaceMarshalFunc(v) // it has just been decoded
				fields[name] = json.RawMessage(text.Printable(string(s)))
			}
			if printable := text.Printable(name); printable != name {
				fields[printable] = fields[name]
				delete(fields, name)
			}
		}
		return nil
	}
	return w
}

// printableWriter gets whole lines of JSON and writes what a terminal would obey in them as escapes, which mean the same.
type printableWriter struct{ out io.Writer }

// Write implements io.Writer.
func (w printableWriter) Write(line []byte) (int, error) {
	s := unsafe.String(unsafe.SliceData(line), len(line)) // not retained, so it needs no copy
	escaped := line
	if printable := text.PrintableLines(s); len(printable) != len(s) { // an escape is longer than its character
		escaped = []byte(printable)
	}
	if _, err := w.out.Write(escaped); err != nil {
		return 0, err
	}
	return len(line), nil
}

// NewSlogBridge lets the actor library, which logs to slog, write to our log under the component "actors". Its notices
// about its own life are of no use to an operator, so below a log level of debug only its warnings and errors pass.
func NewSlogBridge(logger zerolog.Logger) *slog.Logger {
	if level := logger.GetLevel(); level > zerolog.DebugLevel && level < zerolog.WarnLevel {
		logger = logger.Level(zerolog.WarnLevel)
	}
	return slog.New(libraryHandler{zerolog.NewSlogHandler(Component(logger, "actors"))})
}

// libraryHandler removes the time that slog read from the system's clock, as the logger adds the one of ours, and shows of messages their
// types alone: they hold passwords of clients and their data.
type libraryHandler struct{ slog.Handler }

// Handle passes the record on without these.
func (h libraryHandler) Handle(ctx context.Context, r slog.Record) error {
	bare := slog.NewRecord(time.Time{}, r.Level, r.Message, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		bare.AddAttrs(libraryField(a))
		return true
	})
	return h.Handler.Handle(ctx, bare)
}

func libraryField(a slog.Attr) slog.Attr {
	switch {
	case a.Key == "message":
		return slog.String("message_type", fmt.Sprintf("%T", a.Value.Any())) // each line already has the key "message"
	case a.Key == "id":
		a.Key = "system_id" // the server's id is a number
	case a.Value.Kind() == slog.KindAny:
		return slog.String(a.Key, a.Value.String()) // a field has one type in all lines
	}
	return a
}

// WithAttrs keeps the wrapping.
func (h libraryHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	bare := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		bare[i] = libraryField(a)
	}
	return libraryHandler{h.Handler.WithAttrs(bare)}
}

// WithGroup keeps the wrapping.
func (h libraryHandler) WithGroup(name string) slog.Handler {
	return libraryHandler{h.Handler.WithGroup(name)}
}
