package status

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callWarnings is the name of the call that returns a member's recent warnings.
	callWarnings = "status-warnings"
	// maxWarnings is the number of distinct warnings that a member returns.
	maxWarnings = 50
	// maxWarningBytes limits the text of one warning, which may include a stack trace.
	maxWarningBytes = 4 << 10
)

// Warning is a line of a server's log with the level warn or higher.
type Warning struct {
	Time      time.Time `json:"time"` // of the last occurrence; zero if the line has no valid time
	Level     string    `json:"level"`
	Component string    `json:"component"`
	Text      string    `json:"text"`   // the message, followed by the other fields as key=value
	Count     int       `json:"count"`  // occurrences among the lines that the server has kept
	Hidden    bool      `json:"hidden"` // Text is truncated at the name of a node that the caller may not see
}

// Warnings returns a member's most recent warnings, newest first, without secrets and without the node names that the caller in ctx may
// not see. As with a support bundle, that caller must have the operator role.
func (c *Collector) Warnings(ctx context.Context, id messages.ServerID) ([]Warning, error) {
	list, err := askMember[[]Warning](ctx, c, id, callWarnings, nil)
	visible := access.NewFilter(c.env.View(), c.env.Auth, access.CallerOf(ctx))
	for i := range list {
		list[i].Text, list[i].Hidden = visible.LogLine(list[i].Text)
	}
	return list, err
}

// askMember calls one member while a user is waiting. The error describes why the member did not respond, without its id.
func askMember[T any](ctx context.Context, c *Collector, id messages.ServerID, call string, arguments any) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	response, err := members.Ask[T](ctx, c.env.Members, id, call, arguments)
	if err != nil {
		err = errors.New(members.Problem(err, callTimeout))
	}
	return response, err
}

func (c *Collector) serveWarnings(_ context.Context, _ *members.Request, response io.Writer) error {
	if c.from.RecentWarnings == nil {
		return errors.New("it is embedded in an application that does not provide the log (Options.RecentLog)")
	}
	return json.NewEncoder(response).Encode(latestWarnings(c.from.RecentWarnings()))
}

// latestWarnings returns the distinct warnings in a log of JSON lines, newest first. It skips all other lines.
func latestWarnings(log []byte) []Warning {
	list, positions := []Warning{}, map[Warning]int{}
	for _, line := range slices.Backward(bytes.Split(log, []byte("\n"))) {
		w, ok := parseWarning(line)
		if !ok {
			continue
		}
		key := Warning{Level: w.Level, Component: w.Component, Text: w.Text}
		if at, repeated := positions[key]; repeated {
			list[at].Count++
			continue
		}
		if len(list) == maxWarnings {
			break
		}
		positions[key] = len(list)
		if !w.own() {
			w.Text = config.HideSecrets(w.Text)
		}
		w.Text = text.Shorten(w.Text, maxWarningBytes)
		list = append(list, w)
	}
	return list
}

func parseWarning(line []byte) (w Warning, ok bool) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(line, &fields) != nil {
		return w, false
	}
	take := func(key string) (text string) {
		if raw := fields[key]; json.Unmarshal(raw, &text) != nil {
			text = string(raw)
		}
		delete(fields, key)
		return text
	}
	w = Warning{Level: take("level"), Component: take("component"), Count: 1}
	if !slices.Contains([]string{"warn", "error", "fatal", "panic"}, w.Level) {
		return w, false
	}
	w.Time, _ = time.Parse(time.RFC3339, take("time")) // the text is still useful without a time
	parts := []string{take("message")}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		parts = append(parts, key+"="+take(key))
	}
	w.Text = strings.TrimSpace(strings.Join(parts, " "))
	return w, true
}

// ownComponents are the components whose messages are about passwords and tokens, but never contain one.
var ownComponents = []string{"admin", "configuration", "security", "listener", "peer", "join"}

// own reports whether the server wrote the whole text. Other texts may contain a password, and are masked.
func (w *Warning) own() bool {
	return slices.Contains(ownComponents, w.Component) && !access.Quotes(w.Text)
}
