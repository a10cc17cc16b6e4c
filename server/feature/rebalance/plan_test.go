package rebalance

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name             string
		clients, movable []int
		want             string
	}{
		{"after a roll", []int{97, 53, 0}, []int{97, 53, 0}, "[51 51 48] 48 moves to [3], even false"},
		{"even", []int{51, 50, 49}, []int{51, 50, 49}, "[51 50 49] 0 moves to [], even true"},
		{"just even", []int{55, 50, 45}, []int{55, 50, 45}, "[52 50 48] 3 moves to [3], even true"},
		{"just uneven", []int{56, 47, 47}, []int{56, 47, 47}, "[52 49 49] 4 moves to [2 3], even false"},
		{"no clients", []int{0, 0, 0}, []int{0, 0, 0}, "[0 0 0] 0 moves to [], even true"},
		{"one client", []int{1, 0, 0}, []int{1, 0, 0}, "[1 0 0] 0 moves to [], even true"},
		{"two clients", []int{2, 0, 0}, []int{2, 0, 0}, "[1 1 0] 1 moves to [2], even false"},
		{"few are movable", []int{90, 0, 0}, []int{4, 0, 0}, "[86 2 2] 4 moves to [2 3], even false"},
		{"a member at the mean keeps its clients", []int{100, 50, 0}, []int{0, 50, 0}, "[100 50 0] 0 moves to [], even false"},
		{"no members", nil, nil, "[] 0 moves to [], even true"},
	} {
		var p Plan
		for i, n := range c.clients {
			p.Members = append(p.Members, &Load{Member: messages.ServerID(i + 1), Clients: n, movable: make([]conn, c.movable[i])})
		}
		moves, receivers := p.choose()
		var planned []int
		for _, l := range p.Members {
			planned = append(planned, l.Planned)
		}
		if got := fmt.Sprintf("%d %d moves to %d, even %t", planned, len(moves), receivers, p.Even); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
