package cmdtest

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// Output collects text from any goroutine. Take and the waits consume it, so that each sees only later text. The zero value is empty.
type Output struct {
	ended atomic.Bool // no more text will arrive

	mu       sync.Mutex
	text     strings.Builder
	consumed int
}

// Write implements io.Writer.
func (o *Output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

// String returns all text, including the consumed part.
func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// Take consumes and returns the remaining text.
func (o *Output) Take() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	text := o.text.String()[o.consumed:]
	o.consumed += len(text)
	return text
}

// Await waits for a text. It consumes and returns the output up to the end of that text.
func (o *Output) Await(t testing.TB, text string) string {
	t.Helper()
	return o.AwaitMatch(t, regexp.QuoteMeta(text))
}

// Line waits for the next line, consumes it, and returns it without its newline.
func (o *Output) Line(t testing.TB) string {
	t.Helper()
	return strings.TrimSuffix(o.Await(t, "\n"), "\n")
}

// AwaitMatch is like Await for a regular expression.
func (o *Output) AwaitMatch(t testing.TB, pattern string) (text string) {
	t.Helper()
	expression := regexp.MustCompile(pattern)
	servertest.Await(t, fmt.Sprintf("the output matches %q", pattern), func() error {
		o.mu.Lock()
		defer o.mu.Unlock()
		rest := o.text.String()[o.consumed:]
		if match := expression.FindStringIndex(rest); match != nil {
			text = rest[:match[1]]
			o.consumed += len(text)
			return nil
		}
		if o.ended.Load() {
			return fmt.Errorf("it has ended with %q: %w", rest, servertest.ErrPermanent)
		}
		return fmt.Errorf("it is %q", rest)
	})
	return text
}
