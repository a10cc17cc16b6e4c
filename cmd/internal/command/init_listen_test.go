package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

func TestInitListensOnAllInterfacesOnRequest(t *testing.T) {
	const first, added, later = "10.0.0.1", "10.0.0.4", "fd00::5"
	for _, c := range []struct {
		commands string   // separated by semicolons
		all      []string // the hosts that listen on all interfaces
		own      []string // those that listen on their own address
	}{
		{"10.0.0.1 --listen-all; --add 10.0.0.4; --observer fd00::5", []string{first, added, later}, nil},
		{"10.0.0.1 zk2 --listen-all; 10.0.0.4 --replace 10.0.0.1", []string{added}, nil},
		{"10.0.0.1 --listen-all --follow-zookeeper old", []string{first}, nil},
		{"10.0.0.1 --listen-all --follow-zookeeper old; --finish-migration; --add 10.0.0.4", []string{first, added}, nil},
		{"10.0.0.1 10.0.0.2; --add 10.0.0.4 --listen-all; --add fd00::5", []string{added}, []string{first, later}},
		{"zk1; --observer 10.0.0.4 --listen-all", []string{added}, nil},
		{"zk1; --add 10.0.0.4", nil, []string{added}},
	} {
		dir := cmdtest.MemoryDir(t)
		for args := range strings.SplitSeq("--plaintext-clients "+c.commands, ";") {
			initWarnings(t, dir, args)
		}
		for _, host := range slices.Concat(c.all, c.own) {
			conf := loadHost(t, dir, host)
			all := slices.Contains(c.all, host)
			for _, address := range []string{conf.Client.Address, conf.Client.SecureAddress, conf.Admin.Address, conf.Metrics.Host} {
				if all != (address == "" || address == "0.0.0.0") || all == (address == host) || all != conf.Ensemble.ListenOnAllIPs {
					t.Errorf("%s: %s has the wrong addresses:\n%s", c.commands, host, conf.Text)
					break
				}
			}
		}
	}
}

func TestInvalidUsesOfListenAll(t *testing.T) {
	for _, args := range []string{
		"127.0.0.11 127.0.0.12 --listen-all", "--remove zk1 --listen-all", "--add zk2 --listen-all=false",
	} {
		provisionIn(t, t.TempDir(), "init --out DIR "+args, 2, "--listen-all cannot be used")
	}
}
