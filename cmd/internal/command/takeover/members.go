package takeover

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// zkMember is a member of the ZooKeeper ensemble that is being shut down.
type zkMember struct {
	ID     messages.ServerID // 0 if unknown
	Client string            // client address, as host:port
	Peer   string            // quorum address that observers connect to; "" if unknown
	Votes  bool
}

// host returns the host on which the member runs.
func (k zkMember) host() string {
	host, _, _ := net.SplitHostPort(k.Client)
	return host
}

func names(list []zkMember) string {
	all := make([]string, len(list))
	for i, k := range list {
		all[i] = k.Client
	}
	return strings.Join(all, ", ")
}

// Presence describes how a process's client port responds to a probe.
type Presence string

// The possible results of a probe.
const (
	Answers     Presence = "answers"
	Silent      Presence = "silent"      // no reply, as from a frozen process
	Gone        Presence = "gone"        // the connection was refused
	Unreachable Presence = "unreachable" // the host is unknown or there is no route to it
)

// Sight is the result of probing a ZooKeeper member's client port.
type Sight struct {
	Client   string   `json:"client"`
	Presence Presence `json:"presence"`
	Mode     string   `json:"mode"` // leader, follower, observer or standalone; "" if it is not serving or does not report a mode
	Version  string   `json:"version"`
	Zxid     string   `json:"zxid"`

	clients int64 // connections other than that of the probe
}

// A process counts as silent if it does not reply to a four-letter word within these timeouts. fastProbeTimeout applies while clients
// are blocked. To confirm that a member is frozen, it is probed several times.
const probeTimeout, fastProbeTimeout = 3 * time.Second, 250 * time.Millisecond

// probe sends srvr to one member and waits for the reply until ctx is done.
func probe(ctx context.Context, address string) Sight {
	text, err := client.FourLetterWord(ctx, address, "srvr")
	r := srvr.Parse(text)
	s := Sight{Client: address, Presence: presence(err), Mode: r.Mode, clients: max(r.Connections-1, 0)}
	s.Version, _, _ = strings.Cut(r.Version, "-")
	if r.Mode != "" {
		s.Zxid = r.Zxid.String()
	}
	return s
}

// presence classifies the error from a probe. A server that closes the connection counts as alive, because it may only have reached its
// connection limit for this host.
func presence(err error) Presence {
	var network net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return Gone
	case errors.As(err, &network) && network.Timeout():
		return Silent // includes connect timeouts, because a frozen process's accept queue fills up
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH), errors.As(err, new(*net.DNSError)):
		return Unreachable
	}
	return Answers
}

// probeAll probes several members concurrently, waiting at most timeout.
func (m *migration) probeAll(ctx context.Context, of []zkMember, timeout time.Duration) []Sight {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	list := make([]Sight, len(of))
	var all sync.WaitGroup
	for i, k := range of {
		all.Go(func() { list[i] = m.probe(ctx, k.Client) })
	}
	all.Wait()
	return list
}

// settingsOf returns the numeric settings in a member's reply to the four-letter word conf, which ZooKeeper rejects unless it is
// whitelisted.
func settingsOf(ctx context.Context, address string) map[string]int64 {
	ctx, cancel := dns.WithTimeout(ctx, probeTimeout)
	defer cancel()
	text, _ := client.FourLetterWord(ctx, address, "conf") // an error leaves the result empty, which the caller handles
	all := map[string]int64{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			all[key] = n
		}
	}
	return all
}

// findMembers returns the ZooKeeper members listed in the --zookeeper flag. If the flag is empty, it takes them from the configuration
// that ZooKeeper's leader sent to a Troupe server.
func findMembers(flag string, r *takeover.Report) ([]zkMember, error) {
	reported := reportedMembers(r)
	if flag == "" {
		if len(reported) == 0 || slices.ContainsFunc(reported, func(k zkMember) bool { return k.Client == "" }) {
			return nil, cmdline.Usagef("ZooKeeper does not report the client addresses of all its members: specify them with " +
				"--zookeeper HOST:PORT,HOST:PORT,…")
		}
		return reported, nil
	}
	addresses, chroot, err := client.ParseServers(flag)
	if err != nil || chroot != "" {
		return nil, cmdline.Usagef("--zookeeper %q: expected host:port[,host:port…], for example zk1:2181", flag)
	}
	var list []zkMember
	for _, address := range addresses {
		if slices.ContainsFunc(reported, func(t zkMember) bool { return t.Peer == address }) {
			return nil, cmdline.Usagef("--zookeeper %s: that is ZooKeeper's quorum port: specify its client port "+
				"(clientPort)", address)
		}
		k := zkMember{Client: address, Votes: true}
		if i := slices.IndexFunc(reported, func(t zkMember) bool { return t.Client == address }); i >= 0 {
			k = reported[i]
		}
		list = append(list, k)
	}
	if len(list) < len(reported) {
		return nil, cmdline.Usagef("--zookeeper lists %s, but ZooKeeper reports %d: list all of them, because an omitted "+
			"member would keep running", text.Plural(len(list), "member"), len(reported))
	}
	return list, nil
}

// reportedMembers parses ZooKeeper's configuration, which may be unavailable. A server line usually has no client port if clientPort is
// set. Such a member is assumed to use the same client port as the others. If it shares a host with another member, that assumption
// cannot hold, and its Client field is left empty.
func reportedMembers(r *takeover.Report) (list []zkMember) {
	var reported messages.Membership
	for _, m := range r.Members {
		if m.State != nil && m.State.Following != nil {
			if t, err := messages.ParseMembership(m.State.Following.Members); err == nil && len(t.Members) > 0 && t.Version >= reported.Version {
				reported = t
			}
		}
	}
	port, hosts := 0, map[string]int{}
	for _, one := range reported.Members {
		port = max(port, one.ClientPort)
		hosts[one.Addresses[0].Host]++
	}
	for _, one := range reported.Members {
		if one.ClientPort == 0 && hosts[one.Addresses[0].Host] == 1 {
			one.ClientPort = port
		}
		list = append(list, zkMemberOf(one))
	}
	return list
}

// zkMemberOf converts a server line. If the member listens on a wildcard address, the host of its quorum address is used for clients
// too.
func zkMemberOf(m messages.Member) zkMember {
	at := m.Addresses[0]
	k := zkMember{ID: m.ID, Votes: m.Role == messages.Participant, Peer: net.JoinHostPort(at.Host, strconv.Itoa(at.QuorumPort))}
	if m.ClientPort == 0 {
		return k
	}
	host := m.ClientAddress
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = at.Host
	}
	k.Client = net.JoinHostPort(host, strconv.Itoa(m.ClientPort))
	return k
}
