package trace

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
)

// Filter selects the requests that meet all of its conditions. The zero value selects every request.
type Filter struct {
	Path    string // the request names this node or a descendant
	Session string // as messages.SessionID prints it
	User    string // NAME or SCHEME:NAME; "anonymous" selects the clients without a login
	Address netip.Prefix
	Errors  bool          // the request has failed
	Slower  time.Duration // it has taken at least so long
}

// ParseFilter reads the query parameters path, session, user, address, errors and slower. An error names the invalid parameter.
func ParseFilter(query url.Values) (f Filter, err error) {
	f.Path, f.User = query.Get("path"), query.Get("user")
	if query.Has("path") && !messages.ValidPath(f.Path) {
		return f, fmt.Errorf("invalid path %q: use an absolute path without a trailing slash, such as /app", f.Path)
	}
	if query.Has("user") && f.User == "" {
		return f, fmt.Errorf("invalid user %q: use a name such as ann or sasl:ann", f.User)
	}
	if text := query.Get("session"); query.Has("session") {
		id, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(text), "0x"), 16, 64)
		if err != nil {
			return f, fmt.Errorf("invalid session %q: use a hexadecimal id, such as 0x10000a3f2c40001", text)
		}
		f.Session = messages.SessionID(id).String()
	}
	if text := query.Get("address"); query.Has("address") {
		if address, err := netip.ParseAddr(text); err == nil {
			f.Address = netip.PrefixFrom(address.Unmap(), address.Unmap().BitLen())
		} else if f.Address, err = netip.ParsePrefix(text); err != nil {
			return f, fmt.Errorf("invalid address %q: use an IP address without a port, or a CIDR block such as 10.1.0.0/16", text)
		}
	}
	if f.Errors, err = strconv.ParseBool(cmp.Or(query.Get("errors"), "false")); err != nil {
		return f, fmt.Errorf("invalid errors %q: use true or false", query.Get("errors"))
	}
	if f.Slower, err = notation.Duration(cmp.Or(query.Get("slower"), "0")); err != nil || f.Slower < 0 {
		return f, fmt.Errorf("invalid slower %q: use a duration such as 50ms", query.Get("slower"))
	}
	return f, nil
}

// MatchesClient reports whether the session, the users and the address of an event meet the conditions.
func (f *Filter) MatchesClient(e *Event) bool {
	if f.Session != "" && f.Session != e.Session {
		return false
	}
	if address, _ := netip.ParseAddr(e.Address); f.Address.IsValid() && !f.Address.Contains(address.Unmap().WithZone("")) {
		return false
	}
	return f.User == "" || (f.User == "anonymous" && len(e.Users) == 0) || slices.ContainsFunc(e.Users, func(user string) bool {
		_, name, _ := strings.Cut(user, ":")
		return f.User == user || f.User == name
	})
}

// Matches reports whether a request meets all conditions. Of several paths, it sees only the one in the event.
func (f *Filter) Matches(e *Event) bool {
	return f.MatchesClient(e) && e.DurationUs >= f.Slower.Microseconds() &&
		(!f.Errors || (e.Type != Waiting && e.Result != messages.ErrOK.Error())) &&
		(f.Path == "" || (e.Path != "" && messages.HasPathPrefix(e.Path, f.Path)))
}
