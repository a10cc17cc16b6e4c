package provision

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/prefer"
)

const preferKey = "leader.prefer"

var plainKey = regexp.MustCompile(`^[\w.-]+$`)

// An assignment gives a key of zoo.cfg a value. An empty value removes the key.
type assignment struct{ key, value string }

// parseAssignments validates the arguments of --set and --unset. A key that describes one member is valid only for named hosts. The errors
// omit the values, which may be secret.
func parseAssignments(set, unset []string, hostsNamed bool) (list []assignment, err error) {
	for _, argument := range set {
		key, value, _ := strings.Cut(argument, "=")
		key = strings.TrimSpace(key)
		value = strings.TrimSpace(value)
		if !plainKey.MatchString(key) || value == "" {
			return nil, errors.New("invalid --set: expected KEY=VALUE; to remove a key, pass --unset KEY")
		}
		name, err := config.CheckSetting(key, value)
		if err != nil {
			return nil, fmt.Errorf("invalid --set %s: %w", key, err)
		}
		list = append(list, assignment{name, value})
	}
	for _, key := range unset {
		list = append(list, assignment{key: strings.TrimPrefix(key, "zookeeper.")})
	}
	for i, a := range list {
		switch {
		case a.key == "join" || a.key == "join.address":
			return nil, fmt.Errorf("%s follows from the hosts: change them with --add, --remove or --replace", a.key)
		case config.IsOwnKey(a.key) && !hostsNamed:
			return nil, fmt.Errorf("%s describes one member: name the hosts of an existing ensemble that should get it", a.key)
		case names(list[:i], a.key):
			return nil, fmt.Errorf("--set and --unset name %s more than once", a.key)
		}
	}
	return list, nil
}

// names reports whether the assignments set or remove a key.
func names(list []assignment, key string) bool {
	return slices.ContainsFunc(list, func(a assignment) bool { return a.key == key })
}

// assigned returns the value that the assignments give a key, or "".
func assigned(list []assignment, key string) string {
	if i := slices.IndexFunc(list, func(a assignment) bool { return a.key == key }); i >= 0 {
		return list[i].value
	}
	return ""
}

// adopt gives the settings the ports of the assignments, so that the files for clients and Prometheus agree with zoo.cfg.
func (s *settings) adopt(list []assignment) {
	ports := map[string]*int{"secureClientPort": &s.ClientPort, "admin.serverPort": &s.AdminPort, "metricsProvider.httpsPort": &s.MetricsPort}
	for _, a := range list {
		if port, err := strconv.Atoi(a.value); err == nil && ports[a.key] != nil {
			*ports[a.key] = port
		}
	}
}

// changeSettings applies the assignments to the named hosts of an existing ensemble, or to all of them.
func (i *initCommand) changeSettings(cmd *cobra.Command, named []host, list []assignment) error {
	old, err := loadSettings(i.out)
	if err != nil {
		return err
	}
	for _, h := range named {
		if indexOf(old.Hosts, h) < 0 {
			return fmt.Errorf("cannot change %s: the hosts of this ensemble are %v", h, old.Hosts)
		}
	}
	hosts := slices.DeleteFunc(slices.Clone(old.Hosts), func(h host) bool { return len(named) > 0 && indexOf(named, h) < 0 })
	configs, err := readConfigs(i.out, hosts)
	if err != nil {
		return err
	}
	if missing := len(hosts) - len(configs); missing > 0 {
		return fmt.Errorf("%s lacks the zoo.cfg of %s: copy each back to %[1]s/HOST", i.out, text.Plural(missing, "host"))
	}
	for _, a := range list {
		if a.value == "" && !slices.ContainsFunc(configs, func(c *hostConfig) bool { return c.get(a.key) != "" }) {
			return fmt.Errorf("cannot remove %s: no zoo.cfg of these hosts has that key", text.Printable(a.key))
		}
	}
	b := &batch{dir: i.out}
	for _, c := range configs {
		for _, a := range list {
			c.set(a.key, a.value)
		}
		if err := i.checkEncryption(c, list); err != nil {
			return err
		}
		b.replace(c.mode, []byte(c.text), string(c.host), configFile)
	}
	next := *old
	if len(hosts) == len(old.Hosts) {
		next.adopt(list)
	}
	if next.ClientPort != old.ClientPort || next.AdminPort != old.AdminPort || next.MetricsPort != old.MetricsPort {
		if err := errors.Join(next.check(), b.updateLists(old, &next)); err != nil {
			return err
		}
		b.warn("a port has changed: load %s again, and update the clients and Prometheus", i.envPath())
	}
	return commit(cmd, b, fmt.Sprintf("Updated the zoo.cfg of %s. %s", text.Plural(len(configs), "host"), old.applyAdvice(i.out, true)))
}

// updatePreferred replaces each removed host in leader.prefer by its successor, or drops it if it has none that votes.
func (b *batch) updatePreferred(config *hostConfig, c *hostChange) {
	var entries []string
	changed := false
	for entry := range strings.SplitSeq(config.get(preferKey), ",") {
		entry = strings.TrimSpace(entry)
		_, errID := strconv.Atoi(entry)
		matches := func(h host) bool {
			return prefer.Matches(entry, messages.Member{Addresses: []messages.MemberAddress{{Host: string(h)}}}, "")
		}
		switch removed := slices.IndexFunc(c.removed, matches); {
		case entry == "":
		case errID == nil && len(c.removed) > 0:
			b.warn("%s has the server id %s, which a new member may get: replace it by a host with troupe init --set", preferKey, entry)
			entries = append(entries, entry)
		case removed < 0:
			entries = append(entries, entry)
		case len(c.added) == len(c.removed) && !c.observers:
			changed = true
			entries = append(entries, string(c.added[removed]))
		default:
			changed = true
		}
	}
	if changed {
		config.set(preferKey, strings.Join(entries, ","))
		c.needsRestart = true
		b.warn("a preferred leader was removed, so %s is now %q", preferKey, strings.Join(entries, ","))
	}
}
