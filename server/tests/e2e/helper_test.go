package e2e_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// shortTimeout is for a timeout that a test both works within and waits for. A loaded machine can pause a process for a second.
const shortTimeout = 3 * time.Second

// standaloneOn starts a standalone server on the given file system.
func standaloneOn(t *testing.T, fsys disk.FS, keys ...string) *servertest.Member {
	t.Helper()
	m := servertest.New(t, servertest.Options{Keys: servertest.Keys(keys...)}).Members[0]
	m.FS = fsys
	m.Restart()
	return m
}

// majorityFounds lets two of three listed voters found an ensemble.
const majorityFounds = "bootstrapExpect=2"

// startError returns the error with which a standalone server with these keys fails to start, or nil.
func startError(t *testing.T, keys ...string) error {
	t.Helper()
	return servertest.New(t, servertest.Options{Keys: servertest.Keys(keys...)}).Members[0].TryStart()
}

// configOf returns the configuration with which the member would start now.
func configOf(t *testing.T, m *servertest.Member) *config.Config {
	t.Helper()
	conf, _, err := config.Load(m.ConfigFile(), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return conf
}

// superDigest is the line of zoo.cfg that gives the superuser the password "secret".
const superDigest = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="

// getAsSuper sends a GET request to a member as the superuser.
func getAsSuper(m *servertest.Member, path string) servertest.Response {
	return m.HTTP(http.MethodGet, path, "", "Authorization", "digest super:secret")
}

// post sends a POST request to a member as the superuser.
func post(m *servertest.Member, path, body string) servertest.Response {
	return m.HTTP(http.MethodPost, path, body, "Authorization", "digest super:secret", "Content-Type", "application/octet-stream")
}

// peerAddress returns the member's quorum port and election port.
func peerAddress(t *testing.T, m *servertest.Member) messages.MemberAddress {
	t.Helper()
	self, _ := configOf(t, m).Ensemble.Self()
	return self.Addresses[0]
}

// connectString returns the client addresses of the members as a connection string.
func connectString(members ...*servertest.Member) string {
	var addresses []string
	for _, m := range members {
		addresses = append(addresses, m.Address())
	}
	return strings.Join(addresses, ",")
}

// lookings returns how often the member has started to look for a leader.
func lookings(m *servertest.Member) int64 { return m.Metrics()["ensemble_lookings_total"] }

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// serves demands that a server takes a new client, writes for it and reads.
func serves(t *testing.T, address, why string) {
	t.Helper()
	c, err := client.Connect(servertest.Context(t), client.Options{Servers: []string{address}, Timeout: servertest.Timeout, KeepSession: true})
	if err != nil {
		t.Fatalf("%s: no new client can connect: %v", why, err)
	}
	defer c.Close()
	path, err := c.Create(servertest.Context(t), "/serves-", []byte("x"), client.EphemeralSequential)
	if err == nil {
		_, _, err = c.Get(servertest.Context(t), path)
	}
	if err != nil {
		t.Fatalf("%s: %v", why, err)
	}
}

// code is the code with which a server has answered, 0 for success, ErrRuntimeInconsistency if it gave no answer.
func code(err error) messages.ErrCode {
	var c messages.ErrCode
	if err != nil && !errors.As(err, &c) {
		return messages.ErrRuntimeInconsistency // not an answer
	}
	return c
}

// number formats a name with a value in it.
func number(format string, v any) string { return fmt.Sprintf(format, v) }
