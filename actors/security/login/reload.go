package login

import (
	"bytes"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// reloadInterval is the minimum time between two reads of the file.
const reloadInterval = time.Second

// mechanismFactory creates a mechanism from the contents of a JAAS file.
type mechanismFactory func(o *Options, text []byte) (sasl.Mechanism, error)

func (o *Options) mechanism(from mechanismFactory) (sasl.Mechanism, error) {
	text, err := o.read()
	if err != nil {
		return nil, err
	}
	m, err := from(o, text)
	if err != nil || o.Changed == nil {
		return m, err
	}
	r := &reloading{o: *o, from: from, text: text}
	r.now.Store(&m)
	r.lastRead.Store(time.Now().UnixNano())
	return r, nil
}

func (o *Options) read() ([]byte, error) {
	text, err := limited.ReadText(o.file(), limited.Text)
	if err != nil {
		return nil, fmt.Errorf("JAAS configuration: %w", err)
	}
	return text, nil
}

// `reloading` is a mechanism that reloads the JAAS file when the file changes.
type reloading struct {
	o        Options
	from     mechanismFactory
	now      atomic.Pointer[sasl.Mechanism]
	lastRead atomic.Int64 // time of the last read, in Unix nanoseconds
	mu       sync.Mutex   // held while reloading; other goroutines wait
	text     []byte
}

// Name implements sasl.Mechanism.
func (r *reloading) Name() string { return (*r.now.Load()).Name() }

// Slow returns true when a reload is due, because reading from disk may be slow.
func (r *reloading) Slow() bool { return r.due() || (*r.now.Load()).Slow() }

func (r *reloading) due() bool {
	return time.Now().UnixNano()-r.lastRead.Load() > int64(reloadInterval)
}

// Start implements sasl.Mechanism. The exchange checks the file for changes in its first step.
func (r *reloading) Start(host string) (sasl.Exchange, error) {
	return &lazyExchange{from: r, host: host}, nil
}

// CheckPassword implements sasl.PasswordChecker. No user is known while the file configures Kerberos.
func (r *reloading) CheckPassword(user, password string) (known, correct bool) {
	if r.due() {
		r.reload()
	}
	if m, ok := (*r.now.Load()).(sasl.PasswordChecker); ok {
		return m.CheckPassword(user, password)
	}
	return false, false
}

// Secrets is digestmd5.Server.Secrets for the current contents of the file. No user is known while the file configures Kerberos.
func (r *reloading) Secrets(user string) []digestmd5.Secret {
	if r.due() {
		r.reload()
	}
	if m, ok := (*r.now.Load()).(*digestmd5.Server); ok {
		return m.Secrets(user)
	}
	return nil
}

func (r *reloading) reload() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.due() {
		return
	}
	defer func() { r.lastRead.Store(time.Now().UnixNano()) }()
	text, err := r.o.read() // text is nil on error
	if bytes.Equal(text, r.text) {
		return // also returns if the file is still missing, so that each error is reported only once
	}
	r.text = text
	if err == nil {
		var m sasl.Mechanism
		if m, err = r.from(&r.o, text); err == nil {
			r.now.Store(&m)
		}
	}
	r.o.Changed(err)
}

// lazyExchange starts the underlying exchange in its first step.
type lazyExchange struct {
	sasl.Exchange
	from *reloading
	host string
}

// User implements sasl.Exchange.
func (e *lazyExchange) User() string {
	if e.Exchange == nil {
		return ""
	}
	return e.Exchange.User()
}

// Step implements sasl.Exchange.
func (e *lazyExchange) Step(token []byte) (reply []byte, done bool, err error) {
	if e.Exchange == nil {
		if e.from.due() {
			e.from.reload()
		}
		if e.Exchange, err = (*e.from.now.Load()).Start(e.host); err != nil {
			return nil, false, err
		}
	}
	return e.Exchange.Step(token)
}
