package join

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
)

// families is "4", "6", "46" or "".
type families string

// of returns the addresses that a machine has in these families.
func (f families) of(machine int) (ips []string) {
	if strings.Contains(string(f), "4") {
		ips = append(ips, fmt.Sprint("10.0.0.", machine))
	}
	if strings.Contains(string(f), "6") {
		ips = append(ips, fmt.Sprint("fd00::", machine))
	}
	return ips
}

// A machine has an empty server, or a member that is down if it listens nowhere.
type machine struct {
	listed  families // in the shared name of the join setting
	named   families // in its own name
	listens families
}

// mayBootstrap reports whether the first machine's server finds no obstacle to a bootstrap. The argument self specifies the families of
// that server's name on its own machine, where /etc/hosts may differ from DNS.
func mayBootstrap(t *testing.T, self families, machines ...machine) bool {
	w := newModel(t, len(machines), 1, "all")
	names := map[string][]string{}
	var round []Sighting
	for i, m := range machines {
		if i == 0 {
			m.named = self
			m.listens += self // a server does not query its own addresses
		}
		names[w.nodes[i].name] = m.named.of(i + 1)
		for _, ip := range m.listed.of(i + 1) {
			s := Sighting{Host: "all", Address: net.JoinHostPort(ip, "3888")}
			if slices.Contains(m.listens.of(i+1), ip) {
				s.Presence = w.nodes[i].b.Presence()
			}
			round = append(round, s)
		}
	}
	markOwners(round, func(name string) []string { return names[name] })
	b := w.nodes[0].b
	_, blocked := b.obstacle(round, b.findings(round, 0))
	return !blocked
}

// reachableMachines returns every machine that responds at a listed address, and at one of its own name.
func reachableMachines() (list []machine) {
	all := []families{"4", "6", "46"}
	for _, listed := range all {
		for _, named := range all {
			for _, listens := range all {
				if strings.ContainsAny(string(listens), string(listed)) && strings.ContainsAny(string(listens), string(named)) {
					list = append(list, machine{listed, named, listens})
				}
			}
		}
	}
	return list
}

func TestEqualServersBootstrapInAllFamilies(t *testing.T) {
	for _, m := range reachableMachines() {
		for _, self := range []families{m.named, m.listens} {
			for _, machines := range [][]machine{{m}, {m, m}, {m, m, m}} {
				if !mayBootstrap(t, self, machines...) {
					t.Errorf("%d servers like %+v, whose own name has the families %s, do not bootstrap", len(machines), m, self)
				}
			}
		}
	}
}

func TestServersWithCompleteNamesBootstrapInMixedFamilies(t *testing.T) {
	complete := slices.DeleteFunc(reachableMachines(), func(m machine) bool { return !strings.Contains(string(m.named), string(m.listed)) })
	for _, first := range complete {
		for _, second := range complete {
			if !mayBootstrap(t, first.named, first, second) {
				t.Errorf("%+v and %+v do not bootstrap", first, second)
			}
		}
	}
}

func TestSilentMemberPreventsBootstrapInAllFamilies(t *testing.T) {
	for _, first := range reachableMachines() {
		for _, second := range reachableMachines() {
			for _, listed := range []families{"4", "6", "46"} {
				down := machine{listed: listed, named: listed}
				// If the empty servers have only the other family, the member's address cannot be told from a second address of theirs.
				unknown := func(m machine) bool { return !strings.Contains(string(m.listed), string(listed)) }
				respondsThere := func(m machine, at families) bool { return !unknown(m) && strings.Contains(string(at), string(listed)) }
				ambiguous := listed != "46" && (unknown(first) || unknown(second)) &&
					!respondsThere(first, first.listens+first.named) && !respondsThere(second, second.listens)
				if !ambiguous && mayBootstrap(t, first.named, first, second, down) {
					t.Errorf("%+v and %+v bootstrap although the member %+v is down", first, second, down)
				}
				if mayBootstrap(t, first.named, first, second, down, down, down) {
					t.Errorf("%+v and %+v bootstrap although three members like %+v are down", first, second, down)
				}
			}
		}
	}
}

func TestMachineWithSeveralAddressesInTheOtherFamilyBootstraps(t *testing.T) {
	if further := (machine{listed: "6"}); !mayBootstrap(t, "4", machine{listed: "46", named: "4", listens: "4"}, further) {
		t.Error("a second IPv6 address of the only server's host prevents the bootstrap")
	}
}

func TestMachinesWithSeveralAddressesInTheOtherFamily(t *testing.T) {
	for _, memberIsDown := range []bool{false, true} {
		w := newModel(t, 3, 1, "all")
		var round []Sighting
		for i, n := range w.nodes {
			n.b.ips = []string{fmt.Sprint("10.0.0.", i+1), fmt.Sprint("fd00::", i+1), fmt.Sprint("fd01::", i+1)}
			for _, ip := range n.b.ips {
				round = append(round, Sighting{Host: "all", Address: net.JoinHostPort(ip, "3888")})
			}
			round[3*i].Presence = n.b.Presence()
		}
		if memberIsDown {
			round = append(round, Sighting{Host: "all", Address: "[fd00::9]:3888"})
		}
		markOwners(round, func(string) []string { return nil })
		b := w.nodes[0].b
		if _, blocked := b.obstacle(round, b.findings(round, 0)); blocked != memberIsDown {
			t.Errorf("a member is down: %v, but the bootstrap is blocked: %v", memberIsDown, blocked)
		}
	}
}
