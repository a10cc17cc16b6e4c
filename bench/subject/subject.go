//go:build unix

package subject

import (
	"bytes"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
)

// Subject is a server that can be compared.
type Subject struct {
	// Name is a single word, for the table.
	Name string
	// Version is what the server says of itself.
	Version string
	// Command writes the configuration of members[at] into the directory home,
	// where that server also keeps its data, and returns the command that
	// starts it. A second call starts it on the same data.
	Command func(home string, members []Member, at int) ([]string, error)
}

// EnsembleMax is the largest number of servers of an ensemble.
const EnsembleMax = 9

// Member is one server of a subject. All ports are of the loopback interface.
type Member struct {
	// ID is its number in the ensemble, from 1.
	ID int
	// ClientPort is where it serves.
	ClientPort int
	// QuorumPort and ElectionPort are for the other servers, if there are any.
	QuorumPort, ElectionPort int
	// Observer says that it has no vote.
	Observer bool
}

// address is where clients find it.
func (m Member) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(m.ClientPort)) }

// follows is what it calls itself when another one leads.
func (m Member) follows() string {
	if m.Observer {
		return "observer"
	}
	return "follower"
}

// Troupe compares a troupe program, logging warnings only as its peer
// does. The arguments are put behind `serve` and the configuration.
func Troupe(program string, arguments ...string) (Subject, error) {
	path, err := exec.LookPath(program)
	if err != nil {
		return Subject{}, fmt.Errorf("find the binary to measure: %w", err)
	}
	if path, err = filepath.Abs(path); err != nil {
		return Subject{}, fmt.Errorf("find the binary to measure: %w", err)
	}
	return Subject{
		Name: "Troupe", Version: firstLine(path, "version"),
		Command: func(home string, members []Member, at int) ([]string, error) {
			config, err := WriteConfig(home, members, at)
			if err != nil {
				return nil, err
			}
			return append([]string{path, "serve", config, "--log-level", "warn"}, arguments...), nil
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
