package recipes

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// dubboProvidersPath returns the parent of the nodes of an interface's providers.
func dubboProvidersPath(group, iface string) (string, error) {
	if iface == "*" {
		return "", fmt.Errorf(`invalid interface name "*": specify one interface instead of Dubbo's wildcard: %w`, client.ErrBadArguments)
	}
	// Java's URLEncoder differs from QueryEscape only in these two characters.
	name := strings.NewReplacer("%2A", "*", "~", "%7E").Replace(url.QueryEscape(iface))
	root := "/" + strings.TrimPrefix(cmp.Or(group, "dubbo"), "/")
	return below(root, name, "providers"), validateName("interface name", iface)
}

// parseDubboProvider reads the name of a provider's node, which is a URL in the encoding of Java's URLEncoder.
func parseDubboProvider(iface, name string) (Instance, error) {
	text, err := url.QueryUnescape(name)
	if err != nil {
		return Instance{}, fmt.Errorf("invalid provider URL: %w", err)
	}
	u := parseDubboURL(text)
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil || u.Scheme == "" || u.Hostname() == "" {
		text, _, _ = strings.Cut(text, "?")
		return Instance{}, fmt.Errorf("invalid provider URL %q: expected PROTOCOL://HOST:PORT/INTERFACE", text)
	}
	params := u.Query()
	flag := func(key string, fallback bool) bool {
		if !params.Has(key) {
			key = "default." + key // older providers register their defaults with this prefix
		}
		return dubboFlag(params.Get(key), fallback)
	}
	instance := Instance{Name: iface, ID: name, Address: u.Hostname(), Port: int(port), Type: dynamicInstance, URL: u}
	// Dubbo's registry drops a provider that is not enabled before the consumer checks disabled, so neither overrides the other.
	instance.Disabled = !flag("enabled", true) || flag("disabled", false) || u.Scheme == "empty"
	if !flag("dynamic", true) {
		instance.Type = "STATIC"
	}
	if ms, err := strconv.ParseInt(params.Get("timestamp"), 10, 64); err == nil {
		instance.RegisteredAt = time.UnixMilli(ms)
	}
	return instance, nil
}

// parseDubboURL splits a URL as Dubbo prints it: no part is escaped, and an IPv6 address may lack brackets, so url.Parse does not apply.
// Host is empty if there is no port.
func parseDubboURL(text string) *url.URL {
	text, query, _ := strings.Cut(text, "?")
	params := url.Values{}
	for param := range strings.SplitSeq(query, "&") {
		if key, value, _ := strings.Cut(param, "="); key != "" {
			params.Set(key, value)
		}
	}
	scheme, address, _ := strings.Cut(text, "://")
	u := &url.URL{Scheme: scheme, RawQuery: params.Encode()}
	if i := strings.IndexByte(address, '/'); i >= 0 {
		address, u.Path = address[:i], address[i:]
	}
	if i := strings.LastIndexByte(address, '@'); i >= 0 {
		u.User = url.User(address[:i])
		if user, password, ok := strings.Cut(address[:i], ":"); ok {
			u.User = url.UserPassword(user, password)
		}
		address = address[i+1:]
	}
	if i := strings.LastIndexByte(address, ':'); i >= 0 {
		u.Host = net.JoinHostPort(strings.Trim(address[:i], "[]"), address[i+1:])
	}
	return u
}

// dubboFlag parses a boolean parameter. As in Java, every value other than "true" is false, ignoring case.
func dubboFlag(value string, fallback bool) bool {
	if value == "" {
		return fallback
	}
	return strings.EqualFold(value, "true")
}
