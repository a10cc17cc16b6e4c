package family

import (
	"context"
	"log/slog"
	"runtime/debug"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"
)

// lifecycle is the outermost receiver middleware of a member. It sees the messages that the library delivers without the mailbox.
func (f *Family) lifecycle(next actor.ReceiverFunc) actor.ReceiverFunc {
	return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
		switch envelope.Message.(type) {
		case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.Terminated:
			if m := f.member(ctx.Self()); m != nil && m.inSystemMessage { // otherwise an actor has forwarded the message
				m.receiveLifecycle(envelope.Message, func() { next(ctx, envelope) })
				return
			}
		}
		next(ctx, envelope)
	}
}

// receiveLifecycle calls receive. It catches panics while the actor stops or restarts, because the library would never finish either.
func (m *member) receiveLifecycle(msg any, receive func()) {
	m.observe(m.pid.Id, msg, false)
	switch msg.(type) {
	case *actor.Started:
		m.restarting, m.crashed = false, false
	case *actor.Restarting:
		m.restarting = true
	case *actor.Stopped:
		defer m.exit()
	}
	if !m.stopping && !m.restarting {
		receive()
		m.setTimeout(m.timeout)
		return
	}
	defer func() {
		if reason := recover(); reason != nil {
			m.panicked(reason, msg, debug.Stack())
		}
		m.setTimeout(0)
		m.stopRouters()
	}()
	receive()
}

// memberContext is the context of a member, which the user's decorators wrap in turn.
type memberContext struct {
	actor.Context
	member *member
}

func (f *Family) decorate(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
	return func(ctx actor.Context) actor.Context {
		return next(&memberContext{Context: ctx, member: f.member(ctx.Self())})
	}
}

// SetReceiveTimeout implements actor.Context. The library's own timer uses the machine's clock and has a data race.
func (c *memberContext) SetReceiveTimeout(d time.Duration) {
	if d < time.Millisecond {
		d = 0
	}
	if d != c.member.timeout {
		c.member.setTimeout(d)
	}
}

// CancelReceiveTimeout implements actor.Context.
func (c *memberContext) CancelReceiveTimeout() { c.member.setTimeout(0) }

// ReceiveTimeout implements actor.Context.
func (c *memberContext) ReceiveTimeout() time.Duration { return c.member.timeout }

// Respond implements actor.Context. It reports the responses that pass through no mailbox.
func (c *memberContext) Respond(response any) {
	if to := c.Sender(); to == nil {
		c.member.observe("(no sender)", response, true)
	} else if strings.HasPrefix(to.Id, "future") { // the library's name for one
		c.member.observe(to.Id, response, false)
	}
	c.Context.Respond(response)
}

// Logger implements actor.Context. The actor system's logger is meant for the library: it omits the level info and hides values.
func (c *memberContext) Logger() *slog.Logger { return c.member.family.log }

// logHandler writes slog records to the server's log.
type logHandler struct{ slog.Handler }

func newLogger(log zerolog.Logger) *slog.Logger {
	return slog.New(logHandler{zerolog.NewSlogHandler(log)})
}

// Handle implements slog.Handler. It omits the record's time, because the server's logger adds its own.
func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	renamed := slog.NewRecord(time.Time{}, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		renamed.AddAttrs(renameReserved(a)...)
	}
	return h.Handler.Handle(ctx, renamed)
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.Handler.WithAttrs(renameReserved(attrs...))}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler { return logHandler{h.Handler.WithGroup(name)} }

// renameReserved adds a prefix to the keys that every log line already has.
func renameReserved(attrs ...slog.Attr) []slog.Attr {
	renamed := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		switch a.Key {
		case zerolog.MessageFieldName, zerolog.LevelFieldName, zerolog.TimestampFieldName, "component":
			a.Key = "attr_" + a.Key
		case "": // slog inlines a group without a key
			if a.Value = a.Value.Resolve(); a.Value.Kind() == slog.KindGroup {
				a.Value = slog.GroupValue(renameReserved(a.Value.Group()...)...)
			}
		}
		renamed[i] = a
	}
	return renamed
}
