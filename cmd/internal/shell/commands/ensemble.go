package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config/properties"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func configCommand() *Command {
	return &Command{
		Name: "config", Usage: "[-c] [-w] [-s]",
		About:   "prints the ensemble's configuration, which is empty on a standalone server",
		Example: "config -c",
		Options: []Option{
			{"c", "", "print only the version and the client addresses, as a connection string"},
			{"w", "", "set a watch for the next change"}, {"s", "", "also print the Stat"},
		},
		Run: runConfig,
	}
}

func runConfig(ctx context.Context, env *Env, a Arguments) error {
	data, stat, err := env.Client.Config(ctx, a.has("w"))
	if err != nil {
		return err
	}
	text := string(data)
	if a.has("c") {
		text = clientConfig(text, env.Secure)
	}
	return env.showConfig("", text, stat, a.has("s"))
}

// clientConfig makes "version host:port,host:port" of a configuration. A client port without a host belongs to the
// server's host. With secure, a line's TLS address replaces its plaintext one.
func clientConfig(text string, secure bool) string {
	version := ""
	var addrs []string
	for line := range strings.Lines(text) {
		key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		switch {
		case ok && key == "version":
			version = value
		case ok && strings.HasPrefix(key, "server."):
			server, clients, _ := strings.Cut(value, ";")
			addr, tlsAddr, _ := strings.Cut(clients, ";")
			if secure && tlsAddr != "" {
				addr = tlsAddr
			}
			if addr == "" {
				continue
			}
			if !strings.Contains(addr, ":") {
				host, _, _ := strings.Cut(server, ":")
				addr = net.JoinHostPort(host, addr)
			}
			addrs = append(addrs, addr)
		}
	}
	return version + " " + strings.Join(addrs, ",")
}

func reconfigCommand() *Command {
	return &Command{
		Name: "reconfig",
		Usage: "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | " +
			"[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
		About:   "changes the membership of the ensemble",
		Example: "reconfig -add server.4=10.0.0.4:2888:3888:participant;2181 -remove 2",
		Options: []Option{
			{"s", "", "print the Stat"}, {"v", "version", "only if the configuration has this version (hexadecimal)"},
			{"file", "path", "a file with the server lines of the new configuration"},
			{"members", "list", "the server lines of the new configuration, separated by commas"},
			{"add", "list", "servers to add or change"}, {"remove", "list", "IDs of the servers to remove"},
		},
		Run: runReconfig,
	}
}

func runReconfig(ctx context.Context, env *Env, a Arguments) error {
	whole, change := a.has("file") || a.has("members"), a.has("add") || a.has("remove")
	switch {
	case whole && change:
		return errors.New("Can't use -file or -members together with -add or -remove " +
			"(mixing incremental and non-incremental modes is not allowed)")
	case a.has("file") && a.has("members"):
		return errors.New("Can't use -file and -members together (conflicting non-incremental modes)")
	case !whole && !change:
		return a.cmd.missingArguments()
	}
	r := client.Reconfig{
		Joining: strings.ToLower(strings.Join(a.set["add"], ",")),
		Leaving: strings.ToLower(strings.Join(a.set["remove"], ",")),
		Members: strings.ToLower(strings.Join(a.set["members"], ",")), Version: -1,
	}
	if a.has("v") {
		v, err := strconv.ParseInt(strings.TrimPrefix(a.value("v"), "0x"), 16, 64)
		if err != nil {
			return a.Misuse("-v %q is not a version: expected the hexadecimal number that config prints", a.value("v"))
		}
		r.Version = v
	}
	if a.has("file") {
		members, err := env.readMembers(ctx, a.value("file"))
		if err != nil {
			return err
		}
		r.Members = members
	}
	config, stat, err := env.Client.Reconfig(ctx, r)
	if err != nil {
		return err
	}
	return env.showConfig("Committed new configuration:\n", string(config), stat, a.has("s"))
}

func (env *Env) showConfig(title, text string, stat messages.Stat, withStat bool) error {
	r := configJSON{Config: text}
	if withStat {
		r.Stat = newStatJSON(stat)
	}
	return env.Show(r, func() {
		env.printf("%s%s\n", title, text)
		if withStat {
			printStat(env.Out, stat)
		}
	})
}

// readMembers returns the server lines of a configuration file.
func (env *Env) readMembers(ctx context.Context, file string) (string, error) {
	var data []byte
	in, err := env.openInput(ctx, file, userfile.Text)
	if err == nil {
		defer in.Close()
		if in.Size() > dataMax {
			return "", fmt.Errorf("Error processing %s: the file is too large to be a configuration", file)
		}
		data, err = io.ReadAll(textfile.NewReader(in.Reader(ctx)))
	}
	if err != nil {
		return "", fmt.Errorf("Error processing %s: %w", file, err)
	}
	var members []string
	for _, line := range properties.Lines(string(data)) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "server.") {
			members = append(members, line)
		}
	}
	if len(members) == 0 {
		return "", fmt.Errorf("Error processing %s: no line starts with server.", file) //nolint:revive // the prefix has the dot
	}
	return strings.Join(members, ","), nil
}

func leaderCommand() *Command {
	return &Command{
		Name: "leader", About: "prints the current leader",
		Example: "leader", Local: true, Run: runLeader,
	}
}

// leaderAnswer is what the command leader of a server answers.
type leaderAnswer struct {
	Leads bool   `json:"is_leader"`
	ID    int    `json:"leader_id"`
	Host  string `json:"leader_ip"`
}

func runLeader(ctx context.Context, env *Env, _ Arguments) error {
	server, err := env.findAdmin(ctx, false)
	if err != nil {
		return err
	}
	var answer leaderAnswer
	if server.port.IsClientPort() {
		answer, err = server.leaderFromStatus(ctx)
	}
	if answer.ID == 0 && err == nil { // the command also explains why there is no leader
		err = server.ask(ctx, http.MethodGet, "leader", nil, &answer)
	}
	if answer == (leaderAnswer{}) && err == nil { // the server follows ZooKeeper or is read-only
		var r status.Overview
		if err = server.callPath(ctx, http.MethodGet, "/status", nil, &r); err == nil {
			err = noLeader(&r)
		}
	}
	if err != nil {
		return err
	}
	return env.Show(answer, func() { env.printf("server %d at %s is the leader\n", answer.ID, answer.Host) })
}

// leaderFromStatus takes the leader from the health summary if the caller has no role, which the command leader requires. It returns the
// zero value if the caller has a role.
func (a admin) leaderFromStatus(ctx context.Context) (leaderAnswer, error) {
	var r status.Overview
	if err := a.callPath(ctx, http.MethodGet, "/status", nil, &r); err != nil || !r.Reduced {
		return leaderAnswer{}, err
	}
	for _, m := range r.Members {
		if m.ID == r.Leader && m.ID != 0 {
			host, _, _ := net.SplitHostPort(m.ClientAddress) // the address is empty if it is unknown
			return leaderAnswer{Leads: r.Asked == m.ID, ID: int(m.ID), Host: host}, nil
		}
	}
	return leaderAnswer{}, noLeader(&r)
}

func noLeader(r *status.Overview) error { return fmt.Errorf("no member is the leader: %s", r.Summary) }

func moveLeaderCommand() *Command {
	return &Command{
		Name: "move-leader", Usage: "id",
		About:   "transfers leadership to another server, and suspends leader.prefer for ten minutes",
		Example: "move-leader 2",
		Least:   1, Most: 1, Local: true, Run: runMoveLeader,
	}
}

func runMoveLeader(ctx context.Context, env *Env, a Arguments) error {
	id, err := strconv.ParseUint(a.Word(0), 10, 8)
	if err != nil {
		return a.Misuse("%q is not a server ID: expected a number from 0 to 255", a.Word(0))
	}
	server, err := env.findAdmin(ctx, true)
	if err != nil {
		return err
	}
	var answer struct{ From, To int }
	to := url.Values{"to": {strconv.FormatUint(id, 10)}}
	err = server.ask(ctx, http.MethodPost, "move_leader", to, &answer)
	// The command validates the id on any member, but only the leader executes it. The route forwards the request to the leader.
	if errors.Is(err, errcode.NotLeader) {
		err = server.callPath(ctx, http.MethodPost, "/move-leader", to, &answer)
	}
	if err != nil {
		return err
	}
	return env.Show(movedJSON{From: answer.From, To: answer.To}, func() {
		if answer.From == answer.To {
			env.printf("server %d is already the leader\n", answer.To)
			return
		}
		env.printf("server %d took over leadership from server %d\n", answer.To, answer.From)
	})
}
