package recipes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
)

// partyMarker ends the node names of Kazoo's Party, whose data is the member's id.
const partyMarker = "__party__"

// shallowPartyName matches the node names of Kazoo's ShallowParty, and captures the member's id.
var shallowPartyName = regexp.MustCompile(`^[0-9a-f]{32}-(.*)$`)

// A Group is a set of live processes. By default each member is the ephemeral node PATH/id, like Curator's GroupMember. With
// WithKazooLayout, members join like Kazoo's Party, and the members of both a Party and a ShallowParty are listed.
type Group struct {
	conn *client.Conn
	path string
	settings
}

// A Member is a member of a Group.
type Member struct {
	ID   string
	Data []byte // must not be modified; always nil with Kazoo's layout
}

// NewGroup returns the group at path. It sends no request.
func NewGroup(conn *client.Conn, path string, opts ...Option) *Group {
	return &Group{conn: conn, path: path, settings: newSettings(conn, "Group", path, opts)}
}

// Join adds a member until the Registration is closed; see Register. A member replaces an earlier member with the same id.
//
// Kazoo's layout stores the id as the data of a randomly named node. There, data must be empty, Registration.Set changes the id, and an
// id can appear more than once.
func (g *Group) Join(ctx context.Context, id string, data []byte) (*Registration, error) {
	err := cmp.Or(validatePath(g.path), validateName("member id", id))
	if err == nil && g.kazoo && len(data) > 0 {
		err = errors.New("a member has no data in Kazoo's layout; pass nil")
	}
	if err != nil {
		return nil, describe("join group", g.path, err)
	}
	if g.kazoo {
		id, data = newHex()+partyMarker, []byte(id)
	}
	return register(ctx, g.conn, below(g.path, id), data, g.settings)
}

func (g *Group) member(name string, data []byte) (Member, bool) {
	if !g.kazoo {
		return Member{ID: name, Data: data}, true
	}
	if match := shallowPartyName.FindStringSubmatch(name); match != nil {
		return Member{ID: match[1]}, true
	}
	return Member{ID: string(data)}, strings.Contains(name, partyMarker)
}

// Members returns the current members, sorted by id. On a read-only server, it fails with client.ErrNotReadOnly.
func (g *Group) Members(ctx context.Context) ([]Member, error) {
	cache, err := g.load(ctx)
	if err == nil {
		defer cache.Close()
	}
	for err == nil {
		switch nodes, stale, changed := cache.rootChildren(); {
		case !stale:
			return g.members(nodes), nil
		case g.conn.State() == client.StateConnectedReadOnly:
			err = client.ErrNotReadOnly
		default:
			err = cache.mirror.wait(ctx, changed)
		}
	}
	return nil, describe("read group", g.path, err)
}

func (g *Group) load(ctx context.Context) (*Cache, error) {
	if err := validatePath(g.path); err != nil {
		return nil, err
	}
	return NewCache(ctx, g.conn, g.path)
}

// Observe returns an iterator that yields the members, sorted by id, immediately and after each change. A slow loop receives only the
// latest list. It yields nothing while the list is stale (see Cache.Stale), and ends with an error when ctx ends or the Conn is closed.
func (g *Group) Observe(ctx context.Context) iter.Seq2[[]Member, error] {
	return func(yield func([]Member, error) bool) {
		yieldError := func(err error) { yield(nil, describe("read group", g.path, err)) }
		cache, err := g.load(ctx)
		if err != nil {
			yieldError(err)
			return
		}
		defer cache.Close()
		var last []Member
		for first := true; err == nil; {
			nodes, stale, changed := cache.rootChildren()
			if members := g.members(nodes); !stale && (first || !slices.EqualFunc(members, last, sameMember)) {
				if first, last = false, members; !yield(slices.Clone(members), nil) {
					return
				}
			}
			err = cache.mirror.wait(ctx, changed)
		}
		yieldError(err)
	}
}

func (g *Group) members(nodes []*Node) []Member {
	var members []Member
	for _, node := range nodes {
		if member, ok := g.member(path.Base(node.Path), node.Data); ok {
			members = append(members, member)
		}
	}
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return members
}

func sameMember(a, b Member) bool { return a.ID == b.ID && bytes.Equal(a.Data, b.Data) }
