package limits

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/troupekeeper/troupe/messages"
)

const (
	format           = 1 // of the stored table
	maxLimits        = 200
	maxSelectorBytes = 1024
	maxTableBytes    = 512 << 10
	minRate, maxRate = 0.01, 1e9
	maxDuration      = 10 * 365 * 24 * time.Hour
)

// selector identifies a limit. It selects the requests that match all of its fields that are not empty.
type selector struct {
	Address string `json:"address,omitempty"` // an IP address or a CIDR block
	User    string `json:"user,omitempty"`    // a name, or scheme:name
	Path    string `json:"path,omitempty"`    // the root of a subtree
}

// Setting is the part of a limit that an operator chooses. Exactly one of Rate and Block is set.
type Setting struct {
	selector
	Rate  float64 `json:"rate,omitempty"` // requests per second on each member
	Block bool    `json:"block,omitempty"`
	// KeepAlive is connection.Delay.KeepAlive.
	KeepAlive bool `json:"keep_alive,omitempty"`
}

// limit is an entry of the stored table.
type limit struct {
	Setting
	ID      string `json:"id"`                 // is random, and changes when the limit is replaced
	UntilMs int64  `json:"until_ms,omitempty"` // wall clock; 0 if the limit does not expire
}

type storedTable struct {
	Format int     `json:"format"`
	Limits []limit `json:"limits"`
}

// Change is the request of Apply.
type Change struct {
	Setting
	Action string `json:"action"`           // add or remove
	ForMs  int64  `json:"for_ms,omitempty"` // 0 means until the limit is removed
	All    bool   `json:"all,omitempty"`    // remove every limit
	Force  bool   `json:"force,omitempty"`  // add a limit that is likely to have no effect
}

// refusal is an error that repeating the request does not fix.
type refusal struct{ error }

// parseAddress returns the block that an address or a CIDR block stands for. Clients are known by unmapped addresses without a zone.
func parseAddress(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if a, addrErr := netip.ParseAddr(text); addrErr == nil {
		p, err = netip.PrefixFrom(a, a.BitLen()), nil
	}
	if err != nil {
		return p, fmt.Errorf("invalid address %q: use an IP address without a port, or a CIDR block such as 10.1.0.0/16", text)
	}
	if p = p.Masked(); p.Addr().Is4In6() {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, nil
}

// normalize validates a selector and rewrites its address, so that selectors with the same meaning are equal.
func (s *selector) normalize() error {
	switch {
	case *s == selector{}:
		return errors.New("no clients are selected: specify an address, a user or a path")
	case max(len(s.Address), len(s.User), len(s.Path)) > maxSelectorBytes:
		return fmt.Errorf("the address, the user and the path may each have at most %d bytes", maxSelectorBytes)
	case s.Path != "" && !messages.ValidPath(s.Path):
		return fmt.Errorf("invalid path %q: use an absolute path without a trailing slash, such as /app", s.Path)
	case strings.ContainsFunc(s.User, unicode.IsControl) || strings.TrimSpace(s.User) != s.User:
		return fmt.Errorf("invalid user %q: use a name such as ann or digest:ann", s.User)
	case strings.HasPrefix(s.User, messages.SchemeIP+":"):
		return fmt.Errorf("invalid user %q: select it as an address", s.User)
	case strings.HasPrefix(s.User, messages.SchemeDigest+":") && strings.Count(s.User, ":") > 1: // not shown: it may end with a password
		return errors.New("invalid user: use digest:NAME, without a password or its hash")
	case s.Address == "":
		return nil
	}
	p, err := parseAddress(s.Address)
	if err != nil {
		return err
	}
	if s.Address = p.String(); p.IsSingleIP() {
		s.Address = p.Addr().String()
	}
	return nil
}

// checkEffect returns an error for a valid selector that is likely to select nothing. The operator would take the client for limited.
func (s selector) checkEffect(selectsAdmin bool) error {
	switch {
	case selectsAdmin:
		return errors.New("the limit selects an admin, and no limit applies to admins")
	case strings.Contains(s.Path, "*"):
		return errors.New("the path is not a pattern, so * matches only itself; a path selects all nodes below it without one")
	case s.User == "world:anyone":
		return errors.New("no client logs in as world:anyone; to select all clients, use the path /")
	}
	return nil
}

// String describes the selector for errors and the audit log.
func (s selector) String() string {
	var parts []string
	for _, field := range [][2]string{{"address", s.Address}, {"user", s.User}, {"path", s.Path}} {
		if field[1] != "" {
			parts = append(parts, fmt.Sprintf("%s %q", field[0], field[1]))
		}
	}
	return strings.Join(parts, " and ")
}

func (s *Setting) normalize() error {
	switch {
	case s.Block && s.Rate != 0:
		return errors.New("a limit has either a rate or a block, not both")
	case !s.Block && (s.Rate < minRate || s.Rate > maxRate):
		return fmt.Errorf("invalid rate %v: use %v to %.0f requests per second, or a block", s.Rate, minRate, maxRate)
	}
	return s.selector.normalize()
}

func (c *Change) normalize() error {
	switch {
	case c.Action == "add" && (c.ForMs < 0 || c.ForMs > maxDuration.Milliseconds()):
		return errors.New("invalid duration: use a positive duration of at most ten years")
	case c.Action == "add" && !c.All:
		return c.Setting.normalize()
	case c.Action != "remove" || c.Rate != 0 || c.Block || c.KeepAlive || c.ForMs != 0:
		return errors.New("invalid action: use add with a rate or a block, or remove without them")
	case c.All && c.selector != selector{}:
		return errors.New("remove either all limits or the limit of one selector")
	case c.All:
		return nil
	}
	return c.selector.normalize()
}

// operation describes the change for logs.
func (c *Change) operation() string {
	text := "limit " + c.Action + " " + c.String()
	switch {
	case c.All:
		text += "all"
	case c.Block:
		text += " block"
	case c.Rate > 0:
		text += fmt.Sprintf(" rate %v", c.Rate)
	}
	if c.KeepAlive {
		text += " keep-alive"
	}
	if c.ForMs > 0 {
		text += fmt.Sprintf(" for %v", time.Duration(c.ForMs)*time.Millisecond)
	}
	return text
}

// apply returns the stored table after the change. It drops the limits that have expired.
func (c *Change) apply(text []byte, nowMs int64) ([]byte, error) {
	if c.All { // also repairs a table that cannot be parsed
		text = nil
	}
	list, err := parse(text)
	if err != nil {
		return nil, refusal{err}
	}
	list = inEffect(list, nowMs)
	before := len(list)
	list = slices.DeleteFunc(list, func(l limit) bool { return l.selector == c.selector })
	switch {
	case c.Action == "add":
		l := limit{Setting: c.Setting, ID: rand.Text()}
		if c.ForMs > 0 {
			l.UntilMs = nowMs + c.ForMs
		}
		list = append(list, l)
	case len(list) == before && !c.All:
		return nil, refusal{fmt.Errorf("there is no limit for exactly %v: see `troupe limit list`", c.selector)}
	}
	text, err = json.Marshal(storedTable{Format: format, Limits: list})
	if len(list) > maxLimits || len(text) > maxTableBytes {
		return nil, refusal{fmt.Errorf("too many limits: the maximum is %d, with %d bytes in total", maxLimits, maxTableBytes)}
	}
	return text, err
}

// parse decodes and validates the stored table. An empty text has no limits.
func parse(text []byte) ([]limit, error) {
	if len(text) == 0 {
		return nil, nil
	}
	var t storedTable
	valid := json.Unmarshal(text, &t) == nil && t.Format == format
	for i := range t.Limits {
		valid = valid && t.Limits[i].normalize() == nil
	}
	if !valid {
		return nil, errors.New("the stored limits are damaged or from a later release: discard them with `troupe limit remove --all`")
	}
	return t.Limits, nil
}

// inEffect returns a new list of the limits that have not expired.
func inEffect(list []limit, nowMs int64) []limit {
	return slices.DeleteFunc(slices.Clone(list), func(l limit) bool { return l.UntilMs != 0 && l.UntilMs <= nowMs })
}
