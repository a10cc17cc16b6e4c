package users

import (
	"bytes"
	"context"
	"crypto/fips140"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	maxTableBytes = 512 << 10
	pollInterval  = time.Second // bounds how late a member closes a removed user's connections if it has missed the call
)

var table = systemnode.Table{Name: "users", Path: messages.UsersTablePath}

type store struct {
	env       *feature.Env
	clients   *clients.Service
	log       zerolog.Logger
	directory *users.Directory

	mu      sync.Mutex
	seed    *users.Table  // is stored if the tree has no users: the last users that it had, or else the initial ones
	mzxid   messages.Zxid // of the node that text is from; 0 if the tree has no users
	text    []byte
	invalid error // text cannot be parsed

	saving sync.Mutex // guards the copy in the data directory
}

// ReadInitial returns the users in users.initialFile, or nil if the key is not set.
func ReadInitial(c *config.Config) (*users.Table, error) {
	if c.SASL.InitialUsers == "" {
		return nil, nil
	}
	var t *users.Table
	s, err := limited.ReadText(c.SASL.InitialUsers, limited.Text)
	if err == nil {
		t, err = users.Parse([]byte(textfile.TrimSecret(s)))
	}
	if err != nil {
		return nil, c.Unusable("users.initialFile", err)
	}
	return t, nil
}

// Start starts the feature, with the result of ReadInitial. It does nothing if the application provides its own sasl scheme.
func Start(env *feature.Env, initial *users.Table, connected *clients.Service) feature.Parts {
	scheme := env.Auth.SASL()
	if scheme == nil || scheme.Users == nil {
		return feature.Parts{}
	}
	s := &store{env: env, clients: connected, seed: initial, directory: scheme.Users, log: env.Log("users")}
	s.setBeforeServing()
	s.directory.Update = s.update
	members.HandleJSON(env.Members, applyCall, s.apply)
	env.Members.Handle(loginsCall, s.serveLogins)
	task := feature.StartTask(env.Runtime, feature.TaskOptions{Name: "users", Interval: pollInterval, Run: s.poll})
	stop := func() {
		task.Stop()
		s.saveCopy()
	}
	findings := func() []feature.Finding { return append(s.findings(), s.subtreeFindings()...) }
	return feature.Parts{Stop: stop, Findings: findings, Routes: []feature.Route{
		env.Handle(List, feature.DataRule, s.listRoute),
		env.Handle(Apply, feature.DataRule, s.changeRoute),
		env.HandleStream(ApplySubtrees, feature.DataRule, s.subtreesRoute),
	}}
}

// update makes the users in the tree effective. It costs one lookup if they have not changed.
func (s *store) update() {
	s.mu.Lock()
	defer s.mu.Unlock()
	view := s.env.View()
	if view == nil {
		return
	}
	before := s.mzxid
	s.mzxid = 0
	view.Tree.ReadSystem(func(t *tree.Tree) {
		if n, ok := table.Lookup(t); ok {
			if s.mzxid = n.Mzxid(); s.mzxid != before || !bytes.Equal(n.Data(), s.text) { // a restore can keep a zxid
				s.text, before = bytes.Clone(n.Data()), 0
			}
		}
	})
	switch {
	case s.mzxid == 0:
		s.invalid = nil
		if s.directory.Table() != s.seed {
			s.directory.Set(s.seed)
		}
	case s.mzxid != before:
		var t *users.Table
		if t, s.invalid = users.Parse(s.text); s.invalid != nil {
			t = new(users.Table) // the previous users may have been removed
		} else {
			s.seed = t
		}
		s.endReplacedLogins(t)
		s.directory.Set(t)
	}
}

// endReplacedLogins ends the logins of users that have neither of their passwords in next and whose role rises. Otherwise a connection
// that used a replaced initial password before the server had a tree would gain the user's real role.
func (s *store) endReplacedLogins(next *users.Table) {
	current := s.directory.Table()
	for _, old := range current.All() {
		u, _ := next.Find(old.Name)
		if u.Role != old.Role && !slices.Equal(u.Password, old.Password) && !slices.Equal(u.Previous, old.Password) {
			s.directory.Set(s.directory.Table().Without(old.Name))
		}
	}
}

// poll notices changes, and stores the seed if the tree has no users. Only a leader or a standalone server stores it.
func (s *store) poll(ctx context.Context) {
	s.update()
	s.saveCopy()
	s.mu.Lock()
	missing := s.mzxid == 0 && s.seed != nil
	s.mu.Unlock()
	if view := s.env.View(); !missing || view == nil || !s.decides() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	err := s.write(ctx, "127.0.0.1", func(t *users.Table) (*users.Table, error) { return t, nil })
	if err != nil {
		engine.Limited(s.env.Runtime).On(&s.log, zerolog.WarnLevel, "seed users").Err(err).Msg("failed to store the initial users; retrying")
	}
}

func (s *store) decides() bool {
	status, member := s.env.Ensemble()
	return !member || status.Leader == s.env.Members.Self()
}

func (s *store) findings() []feature.Finding {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fips140.Enforced() && len(s.directory.Table().All()) > 0 {
		return []feature.Finding{{Code: "users_forbidden", Degraded: true, Text: "no stored user can log in: FIPS 140-only mode forbids MD5"}}
	}
	if s.invalid == nil {
		return nil
	}
	text := fmt.Sprintf("no stored user can log in: %v", s.invalid)
	return []feature.Finding{{Code: "users_unreadable", Degraded: true, Text: text}}
}
