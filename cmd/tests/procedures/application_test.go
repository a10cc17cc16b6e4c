//go:build linux

package procedures

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	appUser     = "billing"
	appPassword = "the-password-of-billing"
	appRoot     = "/billing"
	// writeInterval keeps the application from using the CPU time that the servers need.
	writeInterval = 50 * time.Millisecond
)

// application creates nodes as a stored user until the test ends, and records the acknowledged ones.
type application struct {
	e *servertest.Ensemble

	mu    sync.Mutex
	acked map[string]messages.Zxid // by the name of the node
}

func startApplication(o *operator) *application {
	a := &application{e: o.e, acked: map[string]messages.Zxid{}}
	var running sync.WaitGroup
	running.Go(func() { a.run(o.t.Context()) })
	o.t.Cleanup(running.Wait)
	return a
}

// options trust only the CAs that are currently in member-ca.pem.
func (a *application) options(members ...*servertest.Member) client.Options {
	var o client.Options
	for _, m := range members {
		o.Servers = append(o.Servers, m.Address())
	}
	a.e.ConfigureClient(&o)
	o.SASL = digestmd5.NewClient(digestmd5.Clients, appUser, appPassword)
	o.TLS = func(string) *tls.Config {
		settings := a.e.TLS()
		trusted, _ := os.ReadFile(filepath.Join(a.e.AdminDir(), "member-ca.pem")) // without it, the handshake fails
		settings.RootCAs = x509.NewCertPool()
		settings.RootCAs.AppendCertsFromPEM(trusted)
		return settings
	}
	return o
}

// run leaves reconnecting to the client library. If that gives up, the application starts again, as it would under a service manager.
func (a *application) run(ctx context.Context) {
	ticks := time.NewTicker(writeInterval)
	defer ticks.Stop()
	var conn *client.Conn
	for n := 0; ctx.Err() == nil; n++ {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		if conn == nil || conn.Context().Err() != nil {
			conn, _ = client.Dial(attempt, "", a.options(a.e.Members...)) // nil after an error
		} else {
			a.create(attempt, conn, fmt.Sprint(nodePrefix, n))
		}
		cancel()
		<-ticks.C
	}
	if conn != nil {
		_ = conn.Close() // the servers may have stopped
	}
}

func (a *application) create(ctx context.Context, conn *client.Conn, name string) {
	session, err := conn.Session(ctx)
	if err != nil {
		return
	}
	// With Parents, the application would also write to an empty ensemble that admits it.
	options := client.CreateOptions{Parents: true, ACL: []client.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}}
	_, stat, err := session.CreateStat(ctx, appRoot+"/"+name, nil, options)
	if err == nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.acked[name] = stat.Czxid
	}
}

func (a *application) acknowledged() map[string]messages.Zxid {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.acked)
}

// forgetAfter gives up the writes that have been acknowledged so far with a later zxid.
func (a *application) forgetAfter(last messages.Zxid) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.acked, func(_ string, zxid messages.Zxid) bool { return zxid > last })
}

// session calls use with a new session on one member.
func (a *application) session(ctx context.Context, m *servertest.Member, use func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, servertest.Timeout)
	defer cancel()
	c, err := client.Connect(ctx, a.options(m))
	if err != nil {
		return err
	}
	defer c.Close()
	return use(ctx, c)
}

// verify returns errLost if the member of a session lacks an acknowledged write.
func (a *application) verify(ctx context.Context, c *client.Client) error {
	missing := a.acknowledged()
	if err := c.Sync(ctx, appRoot); err != nil {
		return err
	}
	nodes, _, err := c.Children(ctx, appRoot)
	if err != nil {
		return err
	}
	for _, name := range nodes {
		delete(missing, name)
	}
	if len(missing) > 0 {
		return fmt.Errorf("it serves without %v: %w", missing, errLost)
	}
	return nil
}
