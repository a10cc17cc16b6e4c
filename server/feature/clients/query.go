package clients

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// Limits on the number of rows in a response. Omitted rows are still counted.
const (
	defaultRows = 200
	maxRows     = 1000
	// maxGroups is the maximum number of groups that a member sends. A member with more groups omits the smallest, so the totals of small
	// groups may be too low.
	maxGroups = 5000
)

// Query selects, groups and sorts clients.
type Query struct {
	By       string `json:"by,omitempty"`       // one of Columns, sorted in descending order; the default is requests
	Filter   string `json:"filter,omitempty"`   // a substring of the session id, the address or a user
	Address  string `json:"address,omitempty"`  // the exact address, without a port
	User     string `json:"user,omitempty"`     // such as "digest:ann"; "none" selects unauthenticated clients
	State    string `json:"state,omitempty"`    // see Client.State
	Sessions []ID   `json:"sessions,omitempty"` // only these sessions
	Group    string `json:"group,omitempty"`    // ByAddress, ByUser or "tls" to return groups instead of clients
	Limit    int    `json:"limit,omitempty"`    // number of rows; the default is 200 and the maximum 1000
	Closed   bool   `json:"closed,omitempty"`   // also return rows with the state Closed; groups always include them
}

// The values of Query.Group.
const (
	ByAddress = "address"
	ByUser    = "user"
	byTLS     = "tls"
)

// anonymous is the user name of clients that are identified only by their address.
const anonymous = "none"

// Group holds the totals for the clients of one address or user.
type Group struct {
	Name       string  `json:"name"`
	Clients    int     `json:"clients"`
	Closed     int     `json:"closed,omitempty"` // further connections, which have closed during the measurement of the rates
	Requests   float64 `json:"requests"`         // per second, like BytesIn and BytesOut
	BytesIn    float64 `json:"bytes_in"`
	BytesOut   float64 `json:"bytes_out"`
	AverageUs  int64   `json:"latency_us"` // the highest average of any client
	Waiting    int64   `json:"waiting"`
	Watches    int     `json:"watches"`
	Ephemerals int     `json:"ephemerals"`
}

// column provides the sort keys of clients and groups.
type column struct {
	client func(*Client) float64
	group  func(*Group) float64
}

var columns = map[string]column{
	"requests":   {func(c *Client) float64 { return c.Now.Requests }, func(g *Group) float64 { return g.Requests }},
	"bytes":      {(*Client).bytes, func(g *Group) float64 { return g.BytesIn + g.BytesOut }},
	"latency":    {func(c *Client) float64 { return float64(c.Now.AverageUs) }, func(g *Group) float64 { return float64(g.AverageUs) }},
	"waiting":    {func(c *Client) float64 { return float64(c.Waiting) }, func(g *Group) float64 { return float64(g.Waiting) }},
	"watches":    {func(c *Client) float64 { return float64(c.Watches) }, func(g *Group) float64 { return float64(g.Watches) }},
	"ephemerals": {func(c *Client) float64 { return float64(c.Ephemerals) }, func(g *Group) float64 { return float64(g.Ephemerals) }},
	"timeout":    {func(c *Client) float64 { return float64(c.TimeoutMs) }, byClients},
	"connected":  {func(c *Client) float64 { return float64(c.ConnectedMs) }, byClients},
	"clients":    {func(c *Client) float64 { return c.Now.Requests }, byClients},
}

func (c *Client) bytes() float64 { return c.Now.BytesIn + c.Now.BytesOut }

func byClients(g *Group) float64 { return float64(g.Clients + g.Closed) }

// Columns returns the columns that a Query can sort by.
func Columns() []string { return slices.Sorted(maps.Keys(columns)) }

// check validates a query and fills in the defaults.
func (q *Query) check() error {
	if q.By == "" {
		q.By = "requests"
		if q.Group != "" {
			q.By = "clients"
		}
	}
	if _, ok := columns[q.By]; !ok {
		return misuse("cannot sort clients by %q: use one of %s", q.By, strings.Join(Columns(), ", "))
	}
	if q.Group != "" && q.Group != ByAddress && q.Group != ByUser && q.Group != byTLS {
		return misuse("cannot group clients by %q: use %s, %s, %s or %s", q.Group, ByAddress, ByUser, byTLS, byPath)
	}
	if q.State != "" && q.State != Connected && q.State != Gone && q.State != Unknown {
		return misuse("invalid client state %q: use %s, %s or %s", q.State, Connected, Gone, Unknown)
	}
	if q.Limit <= 0 {
		q.Limit = defaultRows
	}
	q.Limit = min(q.Limit, maxRows)
	return nil
}

// misuseError reports an invalid query.
type misuseError string

// Error implements error.
func (e misuseError) Error() string { return string(e) }

// Unwrap returns the corresponding ZooKeeper error code.
func (misuseError) Unwrap() error { return messages.ErrBadArguments }

func misuse(format string, args ...any) error { return misuseError(fmt.Sprintf(format, args...)) }

func (q *Query) matches(c *Client) bool {
	switch {
	case q.Sessions != nil && !slices.Contains(q.Sessions, c.Session),
		q.State != "" && q.State != c.State,
		q.Address != "" && q.Address != text.Host(c.Address),
		q.User == anonymous && len(c.Users) > 0,
		q.User != "" && q.User != anonymous && !slices.Contains(c.Users, q.User):
		return false
	}
	return q.Filter == "" || strings.Contains(c.Session.String(), q.Filter) || strings.Contains(c.Address, q.Filter) ||
		slices.ContainsFunc(c.Users, func(user string) bool { return strings.Contains(user, q.Filter) })
}

// first sorts clients and returns at most q.Limit of them.
func (q *Query) first(list []Client) []Client {
	key := columns[q.By].client
	slices.SortFunc(list, func(a, b Client) int {
		return cmp.Or(cmp.Compare(key(&b), key(&a)), cmp.Compare(a.Session, b.Session), cmp.Compare(a.Address, b.Address))
	})
	return list[:min(len(list), q.Limit)]
}

// groupsOf returns the names of a client's groups. Clients without TLS are grouped by address, so that an operator can find them.
func (q *Query) groupsOf(c *Client) []string {
	switch {
	case q.Group == ByUser && len(c.Users) == 0:
		return []string{anonymous}
	case q.Group == ByUser:
		return c.Users
	case q.Group != byTLS:
		return []string{text.Host(c.Address)}
	case c.TLS == nil:
		return nil
	case *c.TLS:
		return []string{"TLS"}
	}
	return []string{"no TLS: " + text.Host(c.Address)}
}

// groups aggregates clients as Query.Group specifies.
func (q *Query) groups(list []Client) []Group {
	by := map[string]*Group{}
	for i := range list {
		c := &list[i]
		connected := 1
		if c.State == Closed {
			connected = 0
		}
		for _, name := range q.groupsOf(c) {
			add(by, &Group{
				Name: name, Clients: connected, Closed: c.Closed, Requests: c.Now.Requests, BytesIn: c.Now.BytesIn, BytesOut: c.Now.BytesOut,
				AverageUs: c.Now.AverageUs, Waiting: c.Waiting, Watches: c.Watches, Ephemerals: c.Ephemerals,
			})
		}
	}
	return q.firstGroups(by, maxGroups)
}

func add(by map[string]*Group, g *Group) {
	sum := by[g.Name]
	if sum == nil {
		by[g.Name] = g
		return
	}
	sum.Clients += g.Clients
	sum.Closed += g.Closed
	sum.Requests += g.Requests
	sum.BytesIn += g.BytesIn
	sum.BytesOut += g.BytesOut
	sum.AverageUs = max(sum.AverageUs, g.AverageUs)
	sum.Waiting += g.Waiting
	sum.Watches += g.Watches
	sum.Ephemerals += g.Ephemerals
}

func (q *Query) firstGroups(by map[string]*Group, limit int) []Group {
	list := make([]Group, 0, len(by))
	for _, g := range by {
		list = append(list, *g)
	}
	key := columns[q.By].group
	slices.SortFunc(list, func(a, b Group) int {
		return cmp.Or(cmp.Compare(key(&b), key(&a)), cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.Name, b.Name))
	})
	return list[:min(len(list), limit)]
}
