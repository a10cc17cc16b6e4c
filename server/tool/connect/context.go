package connect

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Context is a named ensemble, together with the safeguards that the user has configured for it.
type Context struct {
	Name      string // empty if no context is in use
	Current   bool   // used because it is the current context, not because this command named it
	Protected bool   // deletions and bulk changes require typing the name
	ReadOnly  bool   // all writes are rejected
	Color     string // color of the name, one of Colors; empty if not set
}

// Colors lists the valid colors of a context.
var Colors = []string{"red", "green", "yellow", "blue", "magenta", "cyan", "white"}

// Keys that exist only in contexts.
const (
	protected = "protected"
	readOnly  = "readonly"
	color     = "color"
)

// keys lists all keys that a context may contain.
func keys() []string { return append(names(), protected, readOnly, color) }

// newContext builds a Context from a profile.
func newContext(file string, p *Profile) (c Context, err error) {
	c.Name = p.Name
	for _, s := range p.Settings {
		v := value{s.Value, fmt.Sprintf("%s:%d: %s", file, s.Line, s.Key)}
		switch s.Key {
		case protected:
			c.Protected, err = parseBool(v)
		case readOnly:
			c.ReadOnly, err = parseBool(v)
		case color:
			if c.Color = s.Value; !slices.Contains(Colors, s.Value) {
				err = fmt.Errorf("%s: invalid color %q; allowed: %s", v.place, s.Value, strings.Join(Colors, ", "))
			}
		}
		if err != nil {
			return c, err
		}
	}
	return c, nil
}

// ErrUnchanged is the error for a change that the context's settings forbid or that the user has not confirmed.
var ErrUnchanged = errors.New("nothing was changed")

// Consent requires confirmation of a change if the context is protected. An interactive user confirms by typing the context's name. A
// script confirms in advance by listing the name in the sure argument. The question argument describes the change. The answer function
// prompts for a line of input; it is nil if there is no terminal.
func (c Context) Consent(question string, sure []string, answer func(question string) string) error {
	switch {
	case !c.Protected || slices.Contains(sure, c.Name):
		return nil
	case answer == nil:
		return fmt.Errorf("%w: context %s is protected and there is no terminal to confirm on; in a script, pass --confirm %s",
			ErrUnchanged, c.Name, c.Name)
	case strings.TrimSpace(answer(fmt.Sprintf("%s\n%s is protected. Type its name to continue: ", question, c.Name))) != c.Name:
		return fmt.Errorf("%w: the input does not match the context name %s", ErrUnchanged, c.Name)
	}
	return nil
}

// BeforeWrite is a hook for client.Options. It returns an error if the context is read-only.
func (c Context) BeforeWrite(messages.OpCode) error {
	if c.ReadOnly {
		return fmt.Errorf("%w: context %s is read-only (%s = true)", ErrUnchanged, c.Name, readOnly)
	}
	return nil
}

// Guard wraps an admin HTTP client so that it enforces the context's safeguards. If the consent function is not nil, it is called
// before every modifying request that is not a dry run.
func (c Context) Guard(h *http.Client, consent func() error) *http.Client {
	guarded := *h
	guarded.Transport = guardedTransport{h.Transport, c, consent}
	return &guarded
}

type guardedTransport struct {
	http.RoundTripper
	of      Context
	consent func() error
}

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead && r.URL.Query().Get("dry_run") != "true" {
		if err := t.of.BeforeWrite(0); err != nil {
			return nil, err
		}
		if t.consent != nil {
			if err := t.consent(); err != nil {
				return nil, err
			}
		}
	}
	return t.RoundTripper.RoundTrip(r)
}
