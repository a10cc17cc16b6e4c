package stages

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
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
				Help: "How tenants are identified: `path` uses the path element after the prefix (a multi or multiRead counts once for each of its " +
					"tenants), `identity` uses the client's verified identity or else its digest credentials, and `client` uses its IP address. " +
					"A limit for digest:alice applies to any password, and one for digest:alice:HASH only to the right one. Clients can invent " +
					"digest credentials, so use SASL, certificates or `client` against those that you do not trust."},
			{Name: "prefix", Kind: custom.KeyPath, Default: "/", Help: "Parent of the tenants with by=path. Requests for " +
				"other paths are not limited, but those that cover all tenants, such as an export of the prefix, count for the tenant `/`."},
			{Name: "rate", Kind: custom.KeyWhole, PerMember: true, Default: "0", Max: math.MaxInt32,
				Help: "Requests per second per tenant on this server. With 0, only stage.ratelimit.node applies."},
			{Name: "burst", Kind: custom.KeyWhole, PerMember: true, Default: "0", Max: math.MaxInt32,
				Help: "Maximum burst of requests after an idle period. 0 means one second's requests."},
			{Name: "wait", Kind: custom.KeyMillis, PerMember: true, Default: "1000", Max: 5000,
				Help: "How long a request may be delayed before it is rejected."},
			{Name: "writes", Kind: custom.KeyBool, Default: "false", Help: "Whether to limit only writes."},
			{Name: "node", Kind: custom.KeyPath, Default: "", Protect: custom.ProtectNode,
				Help: "A znode with lines of name=rate or name=rate,burst. The name * matches all other tenants. Changes apply within a second. " +
					"A write with an invalid or ambiguous line, such as a=10,000, is rejected. " +
					"With stored users, only admins may change an open znode."},
		},
		Filter: rateLimitFilter,
		New:    func(env *custom.Env) (custom.Stage, error) { return newRateLimit(env) },
	}
}

// rateLimitFilter selects the requests that can count toward a tenant's rate, or change the limits.
func rateLimitFilter(s custom.Settings) (f custom.Filter) {
	if s.Bool("writes") {
		f.Ops = custom.WriteOps()
	}
	if s.Text("by") == "path" {
		f.Paths = []string{s.Text("prefix")}
		if node := s.Text("node"); node != "" {
			f.Paths = append(f.Paths, node)
		}
	}
	return f
}

// allTenants is the tenant of the requests that start at or above the prefix and extend to the tenants' nodes, such as a walk.
const allTenants = "/"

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
	item    custom.Item
	tenants []string
	until   int64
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
		var tenants []string
		if err := r.checkLimits(&batch[i]); err != nil {
			batch[i].Reject(messages.ErrBadArguments, err.Error())
		} else {
			tenants = r.tenants(&batch[i])
		}
		r.kept = append(r.kept, waiting{batch[i], tenants, now + r.wait})
	}
	return r.pass(now)
}

// checkLimits returns an error if a request stores an invalid line in the node with the limits. The limit that such a line replaces would
// last only until a restart.
func (r *rateLimit) checkLimits(i *custom.Item) error {
	writesNode := func(a custom.Access) bool { return a.Path == r.node }
	if r.node == "" || !i.Op().IsWrite() || !slices.ContainsFunc(i.Accesses(), writesNode) {
		return nil
	}
	for _, c := range i.Changes() {
		if c.Path != r.node || c.Sequential {
			continue
		}
		if _, err := tokenbucket.ParseTable(string(textfile.ToUTF8(c.Data)), nil); err != nil {
			return err
		}
	}
	return nil
}

// pass lets go what its tenant has a token for, and what has waited too long; a session's requests stay in their order.
func (r *rateLimit) pass(now int64) []custom.Item {
	var out []custom.Item
	held := map[messages.SessionID]bool{}
	left := r.kept[:0]
	for _, w := range r.kept {
		session := w.item.Session()
		if held[session] {
			left = append(left, w)
			continue
		}
		switch exhausted := r.spend(w.tenants, now); {
		case exhausted == "":
			out = append(out, w.item)
		case now >= w.until:
			r.throttled.Inc()
			w.item.Reject(messages.ErrThrottledOp, r.reason(exhausted))
			out = append(out, w.item)
		default:
			held[session] = true
			r.waited.Inc()
			left = append(left, w)
		}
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

// reason explains why a tenant's request is rejected.
func (r *rateLimit) reason(tenant string) string {
	l, _ := r.limitOf(tenant)
	if id, ok := r.digest(tenant); ok {
		tenant = id.Scheme + ":" + auth.ReportedName(id) // the name may be a password that was sent without a user name
	}
	rate := strconv.FormatFloat(l.Rate, 'f', -1, 64)
	return "tenant " + strconv.Quote(tenant) + " has exceeded its limit of " + rate + " requests per second; retry later"
}

// digest returns the identity of a tenant that consists of digest credentials.
func (r *rateLimit) digest(tenant string) (id messages.Identity, ok bool) {
	id.Scheme, id.ID, _ = strings.Cut(tenant, ":")
	return id, r.by == "identity" && id.Scheme == messages.SchemeDigest
}

// limitOf returns a tenant's limit, and reports whether it has one. A line with a digest user's hash precedes one with only the name.
func (r *rateLimit) limitOf(tenant string) (limit, bool) {
	if l, ok := r.limits[tenant]; ok && tenant != "*" {
		return l, true
	}
	if id, ok := r.digest(tenant); ok {
		if l, ok := r.limits[id.Scheme+":"+auth.UserName(id)]; ok {
			return l, true
		}
	}
	l, ok := r.limits["*"]
	if !ok {
		l = r.fallback
	}
	return l, l.Rate != 0
}

// ratePause is how long what is kept rests before it is looked at again.
const ratePause = 5 * time.Millisecond

// spend takes a token from each tenant and returns "". If a tenant has no token, spend takes none and returns that tenant.
func (r *rateLimit) spend(tenants []string, now int64) (exhausted string) {
	for i, tenant := range tenants {
		l, limited := r.limitOf(tenant)
		if !limited {
			continue
		}
		b := r.buckets[tenant]
		if b == nil {
			b = new(tokenbucket.Bucket)
			r.buckets[tenant] = b
		}
		if b.Take(l, 1, now) {
			continue
		}
		for _, paid := range tenants[:i] {
			if l, limited := r.limitOf(paid); limited {
				r.buckets[paid].Take(l, -1, now) // returns the token
			}
		}
		return tenant
	}
	return ""
}

// tenants returns the distinct tenants whose rates count a request. Restoring watches is never limited, because clients ignore the reply
// and would lose their watches.
func (r *rateLimit) tenants(i *custom.Item) (list []string) {
	if op := i.Op(); r.writes && !op.IsWrite() || op == messages.OpCloseSession || op.Base() == messages.OpSetWatches {
		return nil
	}
	switch r.by {
	case "identity":
		return identityTenants(i.Identities())
	case "client":
		host := i.Client()
		if n := strings.LastIndexByte(host, ':'); n > 0 {
			list = append(list, host[:n])
		} else if host != "" {
			list = append(list, host)
		}
		return list
	}
	for _, a := range i.Accesses() {
		name := messages.Namespace(strings.TrimPrefix(a.Path, r.prefix))
		switch {
		case name != "" && messages.HasPathPrefix(a.Path, r.prefix):
			list = append(list, name)
		case a.Scope == custom.ScopeSubtree && a.Touches(r.prefix), a.Scope == custom.ScopeChildren && a.Path == r.prefix:
			list = append(list, allTenants)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// identityTenants returns the client's first verified identity, or else all its digest identities. Those include the password's hash, so
// a client cannot use up the tokens of a user whose password it does not know, or hide behind an identity that it adds first.
func identityTenants(ids []messages.Identity) (digests []string) {
	for _, id := range ids {
		switch id.Scheme {
		case messages.SchemeIP:
		case messages.SchemeDigest:
			digests = append(digests, id.Scheme+":"+id.ID)
		default:
			name, _, _ := strings.Cut(id.ID, ":")
			return []string{id.Scheme + ":" + name}
		}
	}
	if digests == nil {
		return []string{"anonymous"}
	}
	return digests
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
	var s string
	var zxid messages.Zxid
	r.env.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(r.node); ok {
			s = string(textfile.ToUTF8(n.Data()))
			zxid = n.Stat().Mzxid
		}
	})
	if zxid == r.seen {
		return
	}
	r.seen = zxid
	limits, err := tokenbucket.ParseTable(s, r.limits)
	if err != nil {
		r.env.Log.Warn().Err(err).Str("path", r.node).Msg("invalid rate limits in the znode; limits that no valid line replaces are kept")
	}
	r.limits = limits
	clear(r.buckets)
	r.env.Log.Info().Str("path", r.node).Int("tenants", len(limits)).Msg("rate limits updated")
}
