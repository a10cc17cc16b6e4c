//go:build linux

package procedures

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestCredentialsOfARunningEnsemble(t *testing.T) {
	if !*longFlag {
		t.Skip("starts processes: pass -long")
	}
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Profile: servertest.Production, Program: servertest.TroupeAt(binary), InitFlags: []string{"--cert-logins"},
	})
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	withKey := func(path ...string) *tls.Config {
		file, settings := filepath.Join(e.AdminDir(), filepath.Join(path...)), e.TLS()
		pair, err := tls.LoadX509KeyPair(file, file)
		must(nil, err)
		settings.Certificates, settings.ServerName = []tls.Certificate{pair}, e.Members[0].IP()
		return settings
	}
	m := e.Members[0]

	// An earlier release stored the byte order mark of a file as a part of the password.
	for user, stored := range map[string]string{"new": "\ufeffa-password\r\n", "old": ""} {
		command := func(input string, args ...string) ([]byte, error) {
			cmd := exec.Command(binary, args...)
			cmd.Env, cmd.Stdin = e.Env(), strings.NewReader(input)
			if input == "" {
				cmd.Env = append(cmd.Env, "TROUPE_SASL_USER="+user, "TROUPE_SASL_PASSWORD=\ufeffa-password\r")
			}
			return cmd.Output()
		}
		if stored != "" {
			must(command(stored, "user", "add", user, "--role", "viewer", "--password-stdin"))
		} else {
			addUser(t, m, user, "\ufeffa-password")
		}
		servertest.Await(t, "the user "+user+" logs in", func() error {
			_, errShell := command("", "cli", "whoami")
			_, errCall := command("", "status", "--json")
			return errors.Join(errShell, errCall)
		})
	}

	must(e.Run("cert", "client", "app"))
	app, prometheus := withKey("clients", "app", "client.pem"), withKey("prometheus", "client.pem")
	o := client.Options{Servers: []string{m.Address()}, TLS: func(string) *tls.Config { return prometheus }, Dial: e.Dial}
	if _, err := client.Connect(servertest.Context(t), o); !errors.Is(err, client.ErrClientCertificate) {
		t.Errorf("Prometheus's certificate on the client port: %v", err)
	}
	scraper := &http.Client{Transport: &http.Transport{TLSClientConfig: prometheus}}
	scrape := func() error { // reuses its connection
		response, err := scraper.Get("https://" + m.MetricsAddress() + "/metrics")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		return err
	}
	must(nil, scrape())
	session := m.Connect(func(o *client.Options) { o.SASL, o.TLS = nil, func(string) *tls.Config { return app } })
	must(e.Run("cert", "revoke", "app", "prometheus"))
	servertest.Eventually(t, "the metrics port drops Prometheus", func() bool { return scrape() != nil })
	servertest.Eventually(t, "the client port drops the client", func() bool { return !session.State().Connected() })

	leader := e.Leader()
	for _, step := range []string{"trust", "issue", "finish"} {
		must(e.Run("cert", "rotate-ca", step))
		servertest.Await(t, "the status is ok after the step "+step, func() error {
			out, err := e.Run("status", "--json")
			if strings.Contains(out, "truststore") || strings.Contains(out, "ca_being_replaced") != (step == "trust") {
				return fmt.Errorf("unexpected findings: %s", out)
			}
			return err
		})
	}

	// The links of the leader were established with certificates from the CA that has been removed.
	if e.Leader() != leader {
		t.Errorf("the rotation has caused an election")
	}
	must(e.Run("cert", "revoke", leader.IP()))
	servertest.Eventually(t, "the other members elect a leader", func() bool {
		return slices.ContainsFunc(e.Running(leader), func(other *servertest.Member) bool { return other.Mode() == "leader" })
	})
}

// addUser stores a password exactly as it is given.
func addUser(t *testing.T, m *servertest.Member, name, password string) {
	t.Helper()
	hash, errHash := users.NewPassword(name, password)
	body, errBody := json.Marshal(users.Change{Action: "add", Name: name, Role: "viewer", Password: hash})
	response := m.HTTP(http.MethodPost, "/users", string(body), "Content-Type", "application/json")
	if err := errors.Join(errHash, errBody); err != nil || response.Status != http.StatusOK {
		t.Fatalf("add the user %s: %v, %+v", name, err, response)
	}
}
