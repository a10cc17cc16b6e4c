package srvr

import (
	"fmt"
	"testing"
)

var responses = map[string]Response{
	"Zookeeper version: 3.9.4-troupe-0.1.0, built on 2026-01-02 03:04 UTC\nLatency min/avg/max: 0/0.0/0\nReceived: 70\nSent: 9\n" +
		"Connections: 3\nOutstanding: 0\nZxid: 0x100000007\nMode: leader\nNode count: 5\nProposal sizes last/min/max: -1/-1/-1\n": {
		Program: "Zookeeper", Version: "3.9.4-troupe-0.1.0", Mode: "leader", Zxid: 0x100000007, Connections: 3, Received: 70, Nodes: 5,
	},
	"ClickHouse Keeper version: v24.3.1-stable\r\nZxid: 17\r\nMode: follower": {
		Program: "ClickHouse Keeper", Version: "v24.3.1-stable", Mode: "follower", Zxid: 17,
	},
	"This ZooKeeper instance is not currently serving requests\n":                       {},
	"Zxid: 0x10000000000000000\nReceived: -1\nNode count: 9223372036854775808\nMode:\n": {},
}

func TestParse(t *testing.T) {
	for text, want := range responses {
		if got := Parse(text); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

// FuzzParse checks that a parsed response survives being printed in the server's format.
func FuzzParse(f *testing.F) {
	for text := range responses {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r := Parse(text)
		printed := fmt.Sprintf("Received: %d\nConnections: %d\nZxid: %v\nMode: %s\nNode count: %d\n",
			r.Received, r.Connections, r.Zxid, r.Mode, r.Nodes)
		if r.Program != "" {
			printed += fmt.Sprintf("%s version: %s, built on 2026-01-02\n", r.Program, r.Version)
		}
		if again := Parse(printed); again != r {
			t.Fatalf("%q is parsed as %+v, and after printing as %+v", text, r, again)
		}
	})
}
