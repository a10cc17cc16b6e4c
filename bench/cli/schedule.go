//go:build unix

package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/messages/notation"
)

// bindStart adds the flag that starts several generators together.
func (f *flags) bindStart(c *cobra.Command) {
	c.Flags().StringVar(&f.startAt, "start-at", "",
		"prepare, connect and warm up first, then start measuring at this `time`: 14:30:00, 2030-01-31T14:30:00Z or Unix seconds")
}

// schedule completes the configuration with the settings that determine when requests are sent. If the load is exclusive and may run
// together with other generators, it gets a root of its own.
func (f *flags) schedule(c *cobra.Command, exclusive bool) error {
	f.cfg.AutoWindow = !c.Flags().Changed("window")
	if !c.Flags().Changed("start-at") {
		return nil
	}
	now := time.Now()
	at, err := parseStart(f.startAt, now)
	if err != nil {
		return wrongUse(err)
	}
	f.cfg.StartAt = at
	if exclusive {
		f.cfg.Keys.Root += "/run-" + strings.ToLower(rand.Text()[:8])
	}
	if !f.quiet {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "measuring starts at %s, in %v\n", at.Format(time.RFC3339), at.Sub(now).Round(100*time.Millisecond))
	}
	return nil
}

// shareKeys protects the keys of a run with a start time, which other generators may use, from being removed when the terminal closes.
func (f *flags) shareKeys(c *cobra.Command) { leftoversOf(c).shared = !f.cfg.StartAt.IsZero() }

// parseStart parses the value of --start-at, which must be in the future.
func parseStart(text string, now time.Time) (time.Time, error) {
	at, err := notation.Time(text, now)
	switch {
	case errors.Is(err, notation.ErrNotATime):
		return at, fmt.Errorf("invalid --start-at %q: must be a local time (14:30:00), an RFC 3339 time (%s) or Unix seconds",
			text, now.Add(time.Minute).UTC().Format(time.RFC3339))
	case err != nil:
		return at, fmt.Errorf("invalid --start-at %q: %w", text, err)
	case !at.After(now):
		return at, fmt.Errorf("invalid --start-at %q: the time is %v in the past (it is now %s); choose a later time or check this "+
			"machine's clock", text, now.Sub(at).Round(100*time.Millisecond), now.Format(time.RFC3339))
	}
	return at, nil
}
