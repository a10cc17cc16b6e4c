package users

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

// Directory holds the users that are in effect on one server. It is safe for concurrent use. The zero value and nil have no users.
type Directory struct {
	// Update, if not nil, calls Set if the users have changed. It runs before each login, and must be set before the first one.
	Update func()
	// AwaitsRestore, if not nil, reports whether a restore may be about to bring more users. It must be set before the first login.
	AwaitsRestore func() bool

	table      atomic.Pointer[Table]
	unverified atomic.Pointer[Table] // the argument of SetUnverified
	logins     sync.Map              // the keys are the *login of open connections

	mu    sync.Mutex
	lives map[string]lifetime // by user name

	changed context.Context //nolint:containedctx // canceled by the next Set; nil until NextChange is called
	notify  context.CancelFunc
}

// ErrNotRestored is part of the error for an unknown user while Directory.AwaitsRestore reports true.
var ErrNotRestored = errors.New("this ensemble is empty, and the user may be in a backup that has not been restored yet")

// lifetime is a context that is canceled when the user with this id is removed or gets a lower role.
type lifetime struct {
	id     string
	role   Role
	ctx    context.Context //nolint:containedctx // it is a broadcast, not the context of a call
	cancel context.CancelFunc
}

var ascendingRoles = []Role{None, Viewer, Operator, Admin}

// Table returns the users without calling Update, so it never blocks. It returns nil if the ensemble has never had stored users.
func (d *Directory) Table() *Table {
	if d == nil {
		return nil
	}
	return d.table.Load()
}

// Refresh calls Update and returns the users.
func (d *Directory) Refresh() *Table {
	if d != nil && d.Update != nil {
		d.Update()
	}
	return d.Table()
}

// Set replaces the users, and cancels the lifetimes of those that t lacks or demotes.
func (d *Directory) Set(t *Table) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.table.Store(t)
	if d.changed != nil {
		d.notify()
		d.changed = nil
	}
	for name, life := range d.lives {
		u, ok := t.Find(name)
		if !ok || u.ID != life.id || slices.Index(ascendingRoles, u.Role) < slices.Index(ascendingRoles, life.role) {
			life.cancel()
			delete(d.lives, name)
			continue
		}
		life.role = u.Role
		d.lives[name] = life
	}
}

// NextChange returns a context that is canceled when the users are next replaced.
func (d *Directory) NextChange() context.Context {
	if d == nil {
		return context.Background()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.changed == nil {
		d.changed, d.notify = context.WithCancel(context.Background())
	}
	return d.changed
}

// SetUnverified is like Set, for users whose passwords may have been replaced.
func (d *Directory) SetUnverified(t *Table) {
	d.unverified.Store(t)
	d.Set(t)
}

// Unverified reports whether the named user is one of those from SetUnverified, and those are still in effect.
func (d *Directory) Unverified(name string) bool {
	t := d.Table()
	_, ok := t.Find(name)
	return ok && t == d.unverified.Load()
}

// Lifetime returns a context that is canceled when the named user is removed. It is never canceled if there is no such user.
func (d *Directory) Lifetime(name string) context.Context {
	_, ctx := d.find(name)
	return ctx
}

// find returns a user together with its lifetime, so that a login cannot miss a concurrent removal.
func (d *Directory) find(name string) (User, context.Context) {
	if d.Table() == nil {
		return User{}, context.Background()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	u, ok := d.Table().Find(name)
	if !ok {
		return u, context.Background()
	}
	life, ok := d.lives[name]
	if !ok {
		life.id, life.role = u.ID, u.Role
		life.ctx, life.cancel = context.WithCancel(context.Background())
		if d.lives == nil {
			d.lives = map[string]lifetime{}
		}
		d.lives[name] = life
	}
	return u, life.ctx
}

// Fingerprint returns a short text that is equal for tables with the same users, roles and rotations. It is not derived from any
// password. It is empty for a nil table.
func (t *Table) Fingerprint() string {
	if t == nil {
		return ""
	}
	var text []byte
	for _, u := range t.Users {
		text = fmt.Appendln(text, u.Name, u.ID, u.Role, len(u.Previous) > 0)
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// secretSource is a mechanism whose users can be combined with the stored ones.
type secretSource interface {
	Secrets(user string) []digestmd5.Secret
}

// Mechanism returns a mechanism that accepts the stored users in addition to those of configured, which may be nil. A user that both
// define can log in with either password. Without stored users, Mechanism returns configured.
func (d *Directory) Mechanism(configured sasl.Mechanism) sasl.Mechanism {
	if d.Refresh() == nil {
		return configured
	}
	return &mechanism{d, configured}
}

type mechanism struct {
	directory  *Directory
	configured sasl.Mechanism
}

// Name implements sasl.Mechanism.
func (*mechanism) Name() string { return digestmd5.Name }

// Slow implements sasl.Mechanism.
func (m *mechanism) Slow() bool { return m.configured != nil && m.configured.Slow() }

// Start implements sasl.Mechanism.
func (m *mechanism) Start(string) (sasl.Exchange, error) { return m.newExchange(), nil }

// CheckPassword implements sasl.PasswordChecker.
func (m *mechanism) CheckPassword(user, password string) (known, correct bool) {
	return m.newExchange().server.CheckPassword(user, password)
}

// Secrets implements secretSource.
func (m *mechanism) Secrets(user string) []digestmd5.Secret { return m.newExchange().secrets(user) }

func (m *mechanism) newExchange() *exchange {
	e := &exchange{mechanism: m, life: context.Background()}
	e.server = digestmd5.NewHashedServer(digestmd5.Clients, e.secrets)
	return e
}

// exchange selects DIGEST-MD5 or Kerberos by the first token, which is empty only for DIGEST-MD5.
type exchange struct {
	mechanism *mechanism
	server    *digestmd5.Server
	selected  sasl.Exchange   // nil before the first step
	life      context.Context //nolint:containedctx // see lifetime
	claimed   string          // the stored user that the client has named; any other name could be a misplaced password
	unknown   bool            // the client has named a user that has no password here
}

func (e *exchange) secrets(name string) []digestmd5.Secret {
	var u User
	u, e.life = e.mechanism.directory.find(name)
	e.claimed = u.Name
	list := append(u.Password.secrets(), u.Previous.secrets()...)
	if source, ok := e.mechanism.configured.(secretSource); ok {
		list = append(list, source.Secrets(name)...)
	}
	e.unknown = len(list) == 0
	return list
}

// Step implements sasl.Exchange.
func (e *exchange) Step(token []byte) (reply []byte, done bool, err error) {
	if e.selected == nil {
		m := sasl.Mechanism(e.server)
		if other := e.mechanism.configured; len(token) > 0 && other != nil && other.Name() != digestmd5.Name {
			m = other
		}
		if e.selected, err = m.Start(""); err != nil {
			return nil, false, err
		}
	}
	reply, done, err = e.selected.Step(token)
	if err != nil && e.claimed != "" {
		err = fmt.Errorf("%w; check the client's password for the stored user %s", err, e.claimed)
	}
	if awaits := e.mechanism.directory.AwaitsRestore; err != nil && e.unknown && awaits != nil && awaits() {
		err = fmt.Errorf("%w: %w", sasl.ErrRefused, ErrNotRestored)
	}
	return reply, done, err
}

// User implements sasl.Exchange.
func (e *exchange) User() string {
	if e.selected == nil {
		return ""
	}
	return e.selected.User()
}

// OnRemoval calls f in its own goroutine when the user that the exchange has authenticated is removed, unless stop is called first.
func (e *exchange) OnRemoval(f func()) (stop func() bool) { return context.AfterFunc(e.life, f) }
