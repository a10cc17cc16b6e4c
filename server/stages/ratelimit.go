package stages

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/tokenbucket"
)

// RateLimit is the stage that limits the rate of each tenant's requests on a server. A tenant is the part of a path below a
// prefix, or who the client has proved to be, or where it comes from. What is beyond the rate waits a while, then it is
// refused as throttled (-127). Limits change at run time by the data of a node.
func RateLimit() custom.Spec {
	return custom.Spec{
		ID: "ratelimit", Place: custom.BeforeRequest, Policy: custom.PassOn, Subtrees: true,
		Help: "Limits the request rate per tenant. Excess requests are delayed, then rejected as throttled (-127).",
		Keys: []custom.Key{
			{Name: "by", Kind: custom.KeyWord, Default: "path", Words: []string{"path", "identity", "client"},
				Help: "How tenants are identified: `path` uses the path element after the prefix (of the first operation in a multi or multiRead), " +
					"`identity` uses the client's identity, and `client` uses its IP address."},
			{Name: "prefix", Kind: custom.KeyPath, Default: "/", Help: "Parent path of the tenants, if they are identified by path. Requests for " +
				"other paths are not limited."},
			{Name: "rate", Kind: custom.KeyWhole, PerMember: true, Default: "0", Max: math.MaxInt32,
				Help: "Requests per second per tenant on this server. With 0, only the limits in the znode named by stage.ratelimit.node apply."},
			{Name: "burst", Kind: custom.KeyWhole, PerMember: true, Default: "0", Max: math.MaxInt32,
				Help: "Maximum burst of requests after an idle period. 0 " +
					"means the number of requests allowed in one second."},
			{Name: "wait", Kind: custom.KeyMillis, PerMember: true, Default: "1000", Max: 5000,
				Help: "How long a request may be delayed before it is rejected."},
			{Name: "writes", Kind: custom.KeyBool, Default: "false", Help: "Whether to limit only writes."},
			{Name: "node", Kind: custom.KeyPath, Default: "",
				Help: "Path of a znode that holds per-tenant limits, one per line, as name=rate or name=rate,burst. The name * matches all other " +
					"tenants. The znode is checked for changes every second."},
		},
		Filter: rateLimitFilter,
		New:    func(env *custom.Env) (custom.Stage, error) { return newRateLimit(env) },
	}
}

// rateLimitFilter selects the requests that can count toward a tenant's rate.
func rateLimitFilter(s custom.Settings) (f custom.Filter) {
	if s.Bool("writes") {
		f.Ops = custom.WriteOps()
	}
	if s.Text("by") == "path" {
		f.Paths = []string{s.Text("prefix")}
	}
	return f
}

// rateLook is how often the node with the limits is looked at.
const rateLook = time.Second

type limit = tokenbucket.Limit

type rateLimit struct {
	env      *custom.Env
	by       string
	prefix   string
	wait     int64
	writes   bool
	node     string
	fallback limit
	limits   map[string]limit
	seen     messages.Zxid // of the node's data
	buckets  map[string]*tokenbucket.Bucket
	kept     []waiting
	armed    bool

	waited, throttled *engine.Counter
}

// waiting is a request that is kept, or stands behind one of its session.
type waiting struct {
	item   custom.Item
	tenant string
	until  int64
}

func newRateLimit(env *custom.Env) (*rateLimit, error) {
	s := env.Settings
	r := &rateLimit{
		env: env, by: s.Text("by"), prefix: s.Text("prefix"), wait: s.Duration("wait").Microseconds(), writes: s.Bool("writes"),
		node: s.Text("node"), fallback: tokenbucket.NewLimit(float64(s.Whole("rate")), float64(s.Whole("burst"))),
		limits: map[string]limit{}, buckets: map[string]*tokenbucket.Bucket{},
		waited: env.Counter("waited"), throttled: env.Counter("throttled"),
	}
	r.look()
	return r, nil
}

// Handle implements actors.Stage.
func (r *rateLimit) Handle(batch []custom.Item) []custom.Item {
	now := r.env.Clock.MonoUs()
	for i := range batch {
		tenant := r.tenant(&batch[i])
		r.kept = append(r.kept, waiting{batch[i], tenant, now + r.wait})
	}
	return r.pass(now)
}

// pass lets go what its tenant has a token for, and what has waited too long; a session's requests stay in their order.
func (r *rateLimit) pass(now int64) []custom.Item {
	var out []custom.Item
	held := map[messages.SessionID]bool{}
	left := r.kept[:0]
	for _, w := range r.kept {
		session := w.item.Session()
		switch {
		case held[session]:
		case w.tenant == "" || r.spend(w.tenant, now):
			out = append(out, w.item)
			continue
		case now >= w.until:
			r.throttled.Inc()
			w.item.Reject(messages.ErrThrottledOp, r.reason(w))
			out = append(out, w.item)
			continue
		default:
			held[session] = true
			r.waited.Inc()
		}
		left = append(left, w)
	}
	clear(r.kept[len(left):])
	if r.kept = left; len(left) > 0 && !r.armed {
		r.armed = true
		r.env.After(ratePause, func() []custom.Item {
			r.armed = false
			return r.pass(r.env.Clock.MonoUs())
		})
	}
	return out
}

// reason explains why a request is rejected.
func (r *rateLimit) reason(w waiting) string {
	tenant := w.tenant
	l, ok := r.limits[tenant]
	if !ok {
		l = r.fallback
	}
	for _, id := range w.item.Identities() {
		if r.by == "identity" && tenant == id.Scheme+":"+auth.UserName(id) {
			tenant = id.Scheme + ":" + auth.ReportedName(id) // the name may be a password that was sent without a user name
		}
	}
	rate := strconv.FormatFloat(l.Rate, 'f', -1, 64)
	return "tenant " + strconv.Quote(tenant) + " has exceeded its limit of " + rate + " requests per second; retry later"
}

// ratePause is how long what is kept rests before it is looked at again.
const ratePause = 5 * time.Millisecond

// spend takes a token of the tenant's, if there is one.
func (r *rateLimit) spend(tenant string, now int64) bool {
	l, ok := r.limits[tenant]
	if !ok {
		l = r.fallback
	}
	if l.Rate == 0 && !ok {
		return true
	}
	b := r.buckets[tenant]
	if b == nil {
		b = new(tokenbucket.Bucket)
		r.buckets[tenant] = b
	}
	return b.Take(l, 1, now)
}

// tenant is whose request it is, "" if nobody's rate counts it.
func (r *rateLimit) tenant(i *custom.Item) string {
	if r.writes && !i.Op().IsWrite() || i.Op() == messages.OpCloseSession {
		return ""
	}
	switch r.by {
	case "identity":
		for _, id := range i.Identities() {
			if id.Scheme != messages.SchemeIP {
				name, _, _ := strings.Cut(id.ID, ":")
				return id.Scheme + ":" + name
			}
		}
		return "anonymous"
	case "client":
		host := i.Client()
		if n := strings.LastIndexByte(host, ':'); n >= 0 {
			host = host[:n]
		}
		return host
	}
	path := i.Path()
	if !messages.HasPathPrefix(path, r.prefix) || path == r.prefix {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, r.prefix), "/"), "/")
	return name
}

// look takes the limits of the node over when they have changed, and forgets tenants that are at rest.
func (r *rateLimit) look() []custom.Item {
	r.readNode()
	now := r.env.Clock.MonoUs()
	for tenant, b := range r.buckets { // each by itself: the order makes no difference
		if now-b.LastUsed() > int64(time.Minute/time.Microsecond) {
			delete(r.buckets, tenant)
		}
	}
	r.env.After(rateLook, r.look)
	return nil
}

func (r *rateLimit) readNode() {
	if r.node == "" {
		return
	}
	var text string
	var zxid messages.Zxid
	r.env.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(r.node); ok {
			text, zxid = string(messages.DecodeText(n.Data())), n.Stat().Mzxid
		}
	})
	if zxid == r.seen {
		return
	}
	r.seen = zxid
	limits, fallback, err := parseLimits(text)
	if err != nil {
		r.env.Log.Warn().Err(err).Str("path", r.node).Msg("invalid rate limits in the znode; keeping the previous limits")
		return
	}
	r.limits = limits
	r.fallback = tokenbucket.NewLimit(float64(r.env.Settings.Whole("rate")), float64(r.env.Settings.Whole("burst")))
	if fallback != nil {
		r.fallback = *fallback
	}
	clear(r.buckets)
	r.env.Log.Info().Str("path", r.node).Int("tenants", len(limits)).Msg("rate limits updated")
}

// parseLimits reads lines of the form name=rate or name=rate,burst; # begins a comment.
func parseLimits(text string) (limits map[string]limit, fallback *limit, err error) {
	limits = map[string]limit{}
	for n, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, numbers, ok := strings.Cut(line, "=")
		first, second, two := strings.Cut(numbers, ",")
		rate, wrong := strconv.ParseFloat(strings.TrimSpace(first), 64)
		burst := 0.0
		if two && wrong == nil {
			burst, wrong = strconv.ParseFloat(strings.TrimSpace(second), 64)
		}
		if !ok || wrong != nil || !(rate >= 0 && rate <= 1e9) || !(burst >= 0 && burst <= 1e9) {
			return nil, nil, fmt.Errorf("invalid line %d %q: expected name=rate or name=rate,burst, with numbers from 0 to 1e9", n+1, line)
		}
		l := tokenbucket.NewLimit(rate, burst)
		if name = strings.TrimSpace(name); name == "*" {
			fallback = &l
			continue
		}
		limits[name] = l
	}
	return limits, fallback, nil
}
