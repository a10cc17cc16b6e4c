package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
)

// A live migration needs two forms of zoo.cfg. The first lists the members, because no server can join while ZooKeeper leads, and accepts
// the clients that ZooKeeper accepts. --finish-migration turns it into the usual form.

// following reports whether the hosts have the first form.
func (s *settings) following() bool { return len(s.FollowZooKeeper) > 0 }

// checkZooKeeper validates the addresses of --follow-zookeeper.
func (s *settings) checkZooKeeper(hosts []host) error {
	for _, address := range s.FollowZooKeeper {
		name, text, err := net.SplitHostPort(address)
		if err != nil {
			name, text, err = net.SplitHostPort(address + ":2888")
		}
		port, errPort := strconv.ParseUint(text, 10, 16)
		if errors.Join(err, errPort, host(name).check()) != nil || port == 0 {
			return fmt.Errorf("invalid --follow-zookeeper %q: expected HOST:PORT, with the first port in ZooKeeper's server.N line", address)
		}
		if indexOf(hosts, host(name)) >= 0 && int(port) == s.QuorumPort {
			return fmt.Errorf("ZooKeeper and Troupe would both listen on %s: use other hosts, or pass --quorum-port, --election-port, "+
				"--plaintext-port and --admin-port", host(name).withPort(s.QuorumPort))
		}
	}
	return nil
}

// lookupTimeout limits the DNS lookups of all hosts together.
const lookupTimeout = 3 * time.Second

// resolver is implemented by net.Resolver.
type resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// lookUpHosts returns the IP addresses of each host that is a name, and warns if other machines can see none of them. With sslQuorum,
// ZooKeeper 3.10 looks for the address of a connecting member in its certificate, and not for its name.
func (b *batch) lookUpHosts(hosts []host, r resolver) map[host][]host {
	names := slices.DeleteFunc(slices.Clone(hosts), func(h host) bool {
		_, isIP := h.ip()
		return isIP
	})
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found := make([][]netip.Addr, len(names))
	var lookups sync.WaitGroup
	for i, h := range names {
		lookups.Go(func() { found[i], _ = r.LookupNetIP(ctx, "ip", string(h)) }) // the warning has the remedy for any error
	}
	lookups.Wait()
	addresses := map[host][]host{}
	for i, h := range names {
		for _, address := range found[i] {
			addresses[h] = append(addresses[h], host(address.Unmap().WithZone("").String()))
		}
		if slices.ContainsFunc(addresses[h], func(address host) bool { return !address.loopback() }) {
			continue
		}
		problem := "resolves only to a loopback address"
		if len(found[i]) == 0 {
			problem = "does not resolve"
		}
		b.warn("%s %s here, but ZooKeeper 3.10 with sslQuorum needs its IP address in its certificate: "+
			"in that case, run troupe cert renew %[1]s --alias IP --dir %[3]s", h, problem, text.ShellWord(b.dir))
	}
	return addresses
}

// startMigration gives a generated configuration the first form.
func (c *hostConfig) startMigration(s *settings) {
	for _, key := range []string{"join", "join.address", "sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforce.auth.schemes"} {
		c.set(key, "")
	}
	c.text += "\n# The migration from ZooKeeper has set the following keys: see troupe help migration.\n"
	c.set("followZookeeper", strings.Join(s.FollowZooKeeper, ","))
	c.set("followZookeeperPlaintext", "true")
	c.set("clientPort", strconv.Itoa(s.PlaintextPort))
	c.set("clientPortAddress", s.ListenAddress(c.host))
	c.set("initLimit", strconv.Itoa(config.UsualInitLimit))
	c.set("syncLimit", strconv.Itoa(config.UsualSyncLimit))
	c.set("standaloneEnabled", "false")
	c.set("reconfigEnabled", "true")
	c.set("myid", strconv.Itoa(indexOf(s.Hosts, c.host)+1))
	for i, h := range s.Hosts {
		c.set(fmt.Sprint("server.", i+1), s.memberAddress(h))
	}
}

// finishMigration gives a configuration the usual form. A server that runs on this file has replaced its list by dynamicConfigFile.
func (c *hostConfig) finishMigration(s *settings) {
	for _, e := range c.entries() {
		if strings.HasPrefix(e.Key, "server.") || strings.HasPrefix(e.Key, "followZookeeper") || e.Key == "dynamicConfigFile" {
			c.set(e.Key, "")
		}
	}
	c.setJoin(s)
	c.set("join.address", s.memberAddress(c.host))
	c.set("enforceQuota", cmp.Or(c.get("enforceQuota"), "true")) // as in the template, now that the takeover has checked the data
	if !s.PlaintextClients {
		c.set("clientPort", "")
		c.set("clientPortAddress", "")
	}
	switch {
	case s.AnonymousClients:
	case s.CertLogins:
		c.set("enforce.auth.enabled", "true")
		c.set("enforce.auth.schemes", "sasl,x509")
	default:
		c.set("sessionRequireClientSASLAuth", "true")
	}
}

func (i *initCommand) finishMigration(cmd *cobra.Command) error {
	s, err := loadSettings(i.out)
	if err != nil {
		return err
	}
	if !s.following() {
		return fmt.Errorf("%s has no migration to finish: it is finished, or troupe init was run without --follow-zookeeper", i.out)
	}
	s.FollowZooKeeper = nil
	if i.settingFlags.Changed("plaintext-clients") {
		s.PlaintextClients = i.settings.PlaintextClients
	}
	if i.settingFlags.Changed("anonymous-clients") || i.settingFlags.Changed("cert-logins") {
		s.AnonymousClients, s.CertLogins = i.settings.AnonymousClients, i.settings.CertLogins
	}
	configs, errConfigs := readConfigs(i.out, s.Hosts)
	stored, errSettings := s.encode()
	if err := errors.Join(errConfigs, errSettings); err != nil {
		return err
	}
	if missing := len(s.Hosts) - len(configs); missing > 0 {
		return fmt.Errorf("%s lacks the zoo.cfg of %s: copy each back to %[1]s/HOST", i.out, text.Plural(missing, "host"))
	}
	b := &batch{dir: i.out}
	for _, c := range configs {
		c.finishMigration(s)
		b.replace(c.mode, []byte(c.text), string(c.host), configFile)
	}
	b.replace(public, stored, adminDir, settingsFile)
	report := fmt.Sprintf("Updated %s. Continue only once troupe takeover has succeeded. %s", i.out, s.applyAdvice(i.out, true))
	if !s.OpenRoot {
		report += "\nThen protect the root, unless an application uses it without a chroot:\n\n  . " + i.envPath() + "\n" +
			"  for node in /zookeeper/quota /zookeeper /; do troupe cli setAcl $node sasl:admin:cdrwa; done\n"
	}
	return commit(cmd, b, report)
}

func (i *initCommand) printMigration(out io.Writer) {
	fmt.Fprintf(out, "\nThe members follow ZooKeeper, and accept clients without TLS or a login on port %d. Before you start them, copy\n"+
		"ZooKeeper's tickTime, limits and logins into each zoo.cfg. The further steps are in troupe help migration. The last one is:\n\n"+
		"  troupe init --finish-migration --out %s\n", i.settings.PlaintextPort, text.ShellWord(i.out))
}
