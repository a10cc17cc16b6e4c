package limits

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/internal/tokenbucket"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
)

// pollInterval bounds how late a limit expires, and how late a member applies the limits if it has missed applyCall.
const pollInterval = 500 * time.Millisecond

var table = systemnode.Table{Name: "limits", Path: messages.LimitsTablePath}

// store keeps a member's limiter in sync with the tree.
type store struct {
	env     *feature.Env
	log     zerolog.Logger
	admins  []messages.Identity
	limiter limiter

	mu      sync.Mutex
	loaded  bool    // update has seen a tree
	text    []byte  // of the table
	stored  []limit // in text
	invalid error   // text cannot be parsed
	active  []limit // the stored limits that have not expired
}

// Start starts the feature.
func Start(env *feature.Env) feature.Parts {
	s := &store{
		env: env, log: env.Log("limits"), admins: config.Identities(env.Config.AdminAccess.Admins),
	}
	s.limiter.clock, s.limiter.exempt = env.Runtime.Clock, s.isAdmin
	connection.SetLimiter(env.Runtime, s.loadAndAdmit)
	members.HandleJSON(env.Members, applyCall, s.apply)
	task := feature.StartTask(env.Runtime, feature.TaskOptions{
		Name: "limits", Interval: pollInterval, Run: func(context.Context) { s.update() },
	})
	findings := func() []feature.Finding { return append(s.findings(), nodeFindings(env)...) }
	return feature.Parts{Stop: task.Stop, Findings: findings, Metrics: s.metrics(), Routes: []feature.Route{
		env.Handle(List, feature.Rule{Need: access.Viewer}, s.list),
		// The route is not marked Always: a client could then lock out the server's own user by changing the ACL of /.
		env.Handle(Apply, feature.Rule{Need: access.Operator}, s.change),
	}}
}

// isAdmin reports whether a client has the admin role.
func (s *store) isAdmin(ids []messages.Identity) bool {
	return auth.IsSuper(ids) || s.env.Auth.Listed(s.admins, ids) || s.env.Auth.StoredRole(ids) == users.Admin
}

// loadAndAdmit is the server's limiter until update has seen a tree. A blocked client could otherwise send requests before the first poll.
func (s *store) loadAndAdmit(ids []messages.Identity, op messages.OpCode, body []byte, wake func(granted bool)) *connection.Delay {
	if s.update(); len(s.limiter.current()) == 0 {
		return nil
	}
	return s.limiter.admit(ids, op, body, wake)
}

// update makes the limits in the tree effective. A server without a tree keeps its limits until they expire.
func (s *store) update() {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed, first := false, false
	if view := s.env.View(); view != nil {
		first, s.loaded = !s.loaded, true
		view.Tree.ReadSystem(func(t *tree.Tree) {
			var text []byte
			if n, ok := table.Lookup(t); ok {
				text = n.Data()
			}
			if changed = !bytes.Equal(text, s.text); changed {
				s.text = bytes.Clone(text)
			}
		})
	}
	if changed {
		s.stored, s.invalid = parse(s.text)
	}
	if active := inEffect(s.stored, s.env.Runtime.Clock.WallMs()); !slices.Equal(active, s.active) {
		s.active = active
		s.limiter.set(active)
		if len(active) == 0 {
			connection.SetLimiter(s.env.Runtime, nil)
		} else {
			connection.SetLimiter(s.env.Runtime, s.limiter.admit)
		}
		s.log.Info().Int("limits", len(active)).Msg("the limits on clients have changed")
	} else if first {
		connection.SetLimiter(s.env.Runtime, nil)
	}
}

// state returns the limits that are in effect, and an error if the stored ones cannot be parsed.
func (s *store) state() (active []limit, invalid error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.active, s.invalid
}

// findings reports the limits only on the leader or a standalone server, because they are the same on all members.
func (s *store) findings() []feature.Finding {
	active, invalid := s.state()
	if invalid != nil {
		return []feature.Finding{{
			Code: "limits_unreadable", Degraded: true, Text: "no limits on clients are enforced: " + invalid.Error(),
		}}
	}
	if status, member := s.env.Ensemble(); len(active) == 0 || member && status.Leader != s.env.Members.Self() {
		return nil
	}
	text := fmt.Sprintf("%d limits on clients are in effect", len(active))
	if len(active) == 1 {
		text = "1 limit on clients is in effect"
	}
	return []feature.Finding{{Code: "client_limits", Text: text}}
}

// groupedQuota matches a quota such as count=10,000, which means 10, or count=10.000, which means none.
var groupedQuota = regexp.MustCompile(`=\d+[,.]\d\d`)

// nodeFindings reports mistakes in the limits that users write into nodes, also only on the leader or a standalone server.
func nodeFindings(env *feature.Env) (all []feature.Finding) {
	var rates string
	view := env.View()
	if status, member := env.Ensemble(); view == nil || (member && status.Leader != env.Members.Self()) {
		return nil
	}
	view.Tree.Read(func(t *tree.Tree) {
		for _, q := range t.Quotas() {
			if n, ok := t.LookupString(messages.QuotaPath + q.Root + "/" + messages.QuotaLimitNode); ok && groupedQuota.Match(n.Data()) {
				all = append(all, feature.Finding{Code: "thousands_separator", Next: "troupe cli find /zookeeper/quota -name zookeeper_limits",
					Text: "a quota has a thousands separator, but 10,000 means 10, and 10.000 means no limit: write 10000"})
				break
			}
		}
		for _, a := range env.Stages {
			if a.Help != stages.RateLimit().Help || a.Settings.Text("node") == "" { // a program's own stage can have the same ID
				continue
			}
			if n, ok := t.LookupString(a.Settings.Text("node")); ok {
				rates = string(textfile.ToUTF8(n.Data()))
			}
		}
	})
	if _, err := tokenbucket.ParseTable(rates, nil); err != nil {
		all = append(all, feature.Finding{Code: "rate_limit_invalid", Degraded: true, Text: err.Error()})
	}
	return all
}

func (s *store) metrics() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: feature.Namespace, Name: "client_limits", Help: "Number of limits on clients that are in effect.",
		}, func() float64 { return float64(len(s.limiter.current())) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: feature.Namespace, Name: "client_limit_delays_total", Help: "Number of requests that have waited for a limit on clients.",
		}, func() float64 { return float64(s.limiter.delayed.Load()) }),
	}
}
