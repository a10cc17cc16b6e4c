package provision

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A host is the DNS name or the IP address of a member, as the user wrote it but without brackets. It is also the name of the member's
// directory.
type host string

const maxNameLength = 253

var (
	dnsLabel   = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$`)
	onlyDigits = regexp.MustCompile(`^[0-9]+$`)
)

// parseHosts validates the hosts of a command line.
func parseHosts(args []string) ([]host, error) {
	var hosts []host
	for _, arg := range args {
		h, err := parseHost(arg)
		if err != nil {
			return nil, err
		}
		if strings.EqualFold(arg, adminDir) {
			return nil, fmt.Errorf("invalid host %q: that is the name of the admin's directory; use the full DNS name or an IP address", arg)
		}
		if i := indexOf(hosts, h); i >= 0 {
			return nil, fmt.Errorf("duplicate host: %q and %q are the same; each member needs its own name or IP address", hosts[i], arg)
		}
		hosts = append(hosts, h)
	}
	return hosts, nil
}

func parseHost(text string) (host, error) {
	h := host(text)
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") && strings.Contains(text, ":") {
		h = host(text[1 : len(text)-1])
	}
	if err := h.check(); err != nil {
		return "", fmt.Errorf("invalid host %q: %w", text, err)
	}
	return h, nil
}

func (h host) check() error {
	text := string(h)
	if ip, ok := h.ip(); ok {
		switch {
		case ip.IsUnspecified() || ip.IsMulticast() || ip.String() == "255.255.255.255":
			return errors.New("expected the address of one machine, at which the other members can reach it")
		case strings.Contains(text, "%") || ip.Is6() && ip.IsLinkLocalUnicast():
			return errors.New("link-local addresses and zones are not supported, because they differ between machines")
		case ip.Is4() && strings.Contains(text, ":"):
			return fmt.Errorf("write the IPv4 address as %s", ip)
		}
		return nil
	}
	labels := strings.Split(text, ".")
	switch {
	case strings.ContainsAny(text, `/\`) || strings.HasPrefix(text, "."):
		return errors.New("expected a DNS name or an IP address, not a path or a URL")
	case strings.ContainsAny(text, ", "):
		return errors.New("give each host as a separate argument")
	case strings.Contains(text, ":"):
		return errors.New("expected a DNS name or an IP address without a port; flags such as --client-port set the ports")
	case onlyDigits.MatchString(labels[len(labels)-1]):
		return errors.New("not a valid IP address")
	case len(text) > maxNameLength:
		return fmt.Errorf("a DNS name has at most %d characters", maxNameLength)
	}
	for _, label := range labels {
		if !dnsLabel.MatchString(label) {
			return errors.New("each part of a DNS name has 1 to 63 ASCII letters, digits and inner hyphens")
		}
	}
	return nil
}

func (h host) ip() (netip.Addr, bool) {
	ip, err := netip.ParseAddr(string(h))
	return ip.Unmap(), err == nil
}

// canonical returns the same text for all spellings of a host.
func (h host) canonical() string {
	if ip, ok := h.ip(); ok {
		return ip.String()
	}
	return strings.ToLower(string(h))
}

func (h host) loopback() bool {
	ip, ok := h.ip()
	return ok && ip.IsLoopback() || h.canonical() == "localhost"
}

// listenAddress returns the address that the member listens on by default, or "" for all interfaces. A DNS name is unsuitable as a listen
// address, because many machines resolve their own name to a loopback address or to that of a NAT gateway.
func (h host) listenAddress() string {
	if _, ok := h.ip(); ok || h.loopback() {
		return h.canonical()
	}
	return ""
}

// Bracketed returns the host in the form that can precede a port.
func (h host) Bracketed() string { return strings.TrimSuffix(h.withPort(0), ":0") }

func (h host) withPort(port int) string { return net.JoinHostPort(h.canonical(), strconv.Itoa(port)) }

// indexOf returns the position of h in hosts, or -1.
func indexOf(hosts []host, h host) int {
	return slices.IndexFunc(hosts, func(other host) bool { return other.canonical() == h.canonical() })
}
