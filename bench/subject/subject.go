//go:build unix

package subject

import (
	"bytes"
	"cmp"
	"debug/buildinfo"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/bench/internal/machine"
)

// Subject is a server implementation under test.
type Subject struct {
	// Name is a single word that labels the subject in tables.
	Name string
	// Version is the version that the server reports, followed by any deviations from the standard configuration.
	Version string
	// Commit is the commit from which a Troupe binary was built, or "unknown". It is empty for other servers.
	Commit string
	// Command writes the configuration for members[at] into the home directory, where the server also stores its data. It returns the
	// command line that starts the server. Calling it again with the same directory restarts the server with its existing data.
	Command func(home string, members []Member, at int) ([]string, error)
}

// EnsembleMax is the maximum number of servers in an ensemble.
const EnsembleMax = 9

// Member is one server of a subject. All of its ports are on the loopback interface.
type Member struct {
	// ID is the server id, starting at 1.
	ID int
	// ClientPort is the port for client connections.
	ClientPort int
	// QuorumPort and ElectionPort are the ports for connections from other members. A standalone server does not use them.
	QuorumPort, ElectionPort int
	// Observer is true for a non-voting member.
	Observer bool
	// TLS secures all three ports. Nil means plaintext.
	TLS *TLS
}

// address returns the member's client address.
func (m Member) address() string { return loopback(m.ClientPort) }

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// learnerMode returns the mode that the member reports while another member is the leader.
func (m Member) learnerMode() string {
	if m.Observer {
		return "observer"
	}
	return "follower"
}

// Troupe returns the subject for a troupe binary. Like the ZooKeeper subject, it logs only warnings and errors. The arguments are
// appended to the `troupe serve` command line. The server takes no settings from environment variables.
func Troupe(program string, arguments ...string) (Subject, error) {
	path, err := exec.LookPath(program)
	if err != nil {
		return Subject{}, fmt.Errorf("find the binary to measure: %w", err)
	}
	if path, err = filepath.Abs(path); err != nil {
		return Subject{}, fmt.Errorf("find the binary to measure: %w", err)
	}
	info, _ := buildinfo.ReadFile(path) // A wrapper script has none.
	serve, removed := withoutSettings(path, "serve")
	return Subject{
		Name: "Troupe", Version: firstLine(path, "version") + deviations(arguments, removed),
		Commit: cmp.Or(machine.CommitOf(info), machine.UnknownCommit),
		Command: func(home string, members []Member, at int) ([]string, error) {
			config, err := WriteConfig(home, members, at)
			if err != nil {
				return nil, err
			}
			return slices.Concat(serve, []string{config, "--log-level", "warn"}, arguments), nil
		},
	}, nil
}

// firstLine returns the first line that a command prints, or "unknown".
func firstLine(argv ...string) string {
	output, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	line, _, _ := bytes.Cut(bytes.TrimSpace(output), []byte("\n"))
	if err != nil || len(line) == 0 {
		return "unknown"
	}
	return string(bytes.TrimSpace(line))
}
