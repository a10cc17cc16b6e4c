package console

import (
	"errors"
	"net/http"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Rights is a page's request to set a node's ACL.
type Rights struct {
	Target
	ACL     []Grant `json:"acl"`
	Version *int32  `json:"aversion"` // the expected ACL version
	Below   bool    `json:"below"`    // apply to the whole subtree
	Digest  string  `json:"digest"`   // of the subtree that the user has confirmed; if it is absent, any matches
}

// Foreseen is a preview of an ACL change.
type Foreseen struct {
	LocksOut bool   `json:"locks_out"` // the user would lose the permission to change the ACL
	Nodes    int64  `json:"nodes"`
	Same     int64  `json:"same"`             // nodes that already have this ACL
	Denied   int64  `json:"denied"`           // nodes that the user may not read
	Digest   string `json:"digest,omitempty"` // of a subtree's nodes and ACLs
}

// Changed is the result of an ACL change.
type Changed struct {
	Nodes int64    `json:"nodes"`
	Left  int      `json:"left"` // nodes whose ACL could not be changed
	Why   []string `json:"why"`  // the first errors, each with its node's path
}

const maxReasons = 20

// rights parses and validates a request to set an ACL.
func (r *Request) rights() (*Rights, []messages.ACL, *client.Client, error) {
	q := &Rights{}
	if err := r.read(q, 0); err != nil {
		return nil, nil, nil, err
	}
	if err := validPath(q.Path); err != nil {
		return nil, nil, nil, err
	}
	acl, err := r.s.aclOf(q.ACL)
	if err != nil {
		return nil, nil, nil, err
	}
	if q.Version == nil || *q.Version == -1 {
		return nil, nil, nil, badRequest("aversion is required: send the version of the ACL that was read, so that concurrent changes are not " +
			"overwritten")
	}
	c, err := r.Client()
	return q, acl, c, err
}

// previewACL reports the effect of an ACL change without making it: POST /console/api/node/acl/preview. The response is a stream of
// Work lines.
func (s *Service) previewACL(r *Request, progress func(int)) (any, error) {
	q, acl, c, err := r.rights()
	if err != nil {
		return nil, err
	}
	f := &Foreseen{Nodes: 1}
	if f.LocksOut, err = subtree.LocksOut(r.Context(), c, acl); err != nil || !q.Below {
		return f, err
	}
	all, err := s.counter(subtree.Place{Client: c, Path: q.Path, Progress: progress}).CompareACL(r.Context(), acl)
	if err != nil {
		return nil, err
	}
	f.Nodes = all.Nodes + all.Denied
	f.Same = all.Same
	f.Denied = all.Denied
	f.Digest = all.Digest()
	return f, nil
}

// setACL sets the ACL of a node or of a whole subtree: POST /console/api/node/acl. The response is a stream of Work lines.
func (s *Service) setACL(r *Request, progress func(int)) (any, error) {
	q, acl, c, err := r.rights()
	if err != nil {
		return nil, err
	}
	ctx := r.Context()
	descendants := &subtree.Rights{}
	if q.Below {
		if descendants, err = s.counter(subtree.Place{Client: c, Path: q.Path}).CompareACL(ctx, acl); err != nil {
			return nil, err
		}
		if q.Digest != "" && q.Digest != descendants.Digest() {
			return nil, feature.Failf(http.StatusConflict, "another client has changed the nodes or ACLs of %s since the preview, so no ACL "+
				"was set (%w)", q.Path, messages.ErrBadVersion)
		}
	}
	_, err = r.writeIf(expectation{q.Target, -1, *q.Version}, messages.OpSetACL, func(version int32) client.Record {
		return &jute.SetACLRequest{Path: q.Path, ACL: acl, Version: version}
	})
	if by := client.RejectionOf(err); by != nil && by.Stage == messages.SubtreesPath {
		return nil, badRequest("%s is in a user's private subtree, which this ACL would open to everyone: name the users instead (%w)",
			q.Path, messages.ErrInvalidACL)
	}
	if err != nil {
		return nil, r.denied(err, "administer", q.Path)
	}
	out := &Changed{Why: []string{}}
	out.Nodes, err = descendants.SetACL(ctx, c, acl, subtree.ACLOptions{
		SkipTop:  true,
		Progress: func(done, _ int) { progress(done) },
		Left: func(path string, err error) {
			if errors.Is(err, messages.ErrBadVersion) && client.RejectionOf(err) == nil {
				err = conflict(path)
			}
			if out.Left++; out.Left <= maxReasons {
				out.Why = append(out.Why, r.denied(err, "administer", path).Error())
			}
		},
	})
	out.Nodes++ // the top
	return out, err
}

// aclOf converts and validates the entries of an ACL.
func (s *Service) aclOf(grants []Grant) ([]messages.ACL, error) {
	if len(grants) == 0 {
		return nil, badRequest("the ACL is empty, which would make the node inaccessible")
	}
	var acl []messages.ACL
	for _, g := range grants {
		p, invalid, ok := subtree.ParsePerms(g.Perms)
		if !ok {
			return nil, badRequest("invalid ACL permission %q: use c, d, r, w or a", invalid)
		}
		if g.Scheme == "" || p == 0 {
			return nil, badRequest("the ACL entry for %s %s needs a scheme and at least one permission", g.Scheme, g.ID)
		}
		id := messages.Identity{Scheme: g.Scheme, ID: g.ID}
		if _, hash, _ := strings.Cut(g.ID, ":"); g.Scheme == messages.SchemeDigest && (hash == "" || hash == maskedHash) {
			var err error
			if id, err = s.hashed(auth.UserName(id), g.Password); err != nil {
				return nil, err
			}
		}
		acl = append(acl, messages.ACL{Perms: p, ID: id})
	}
	return acl, nil
}

// maskedHash replaces the hash of a digest identity for readers without the admin permission.
const maskedHash = "x"

// hashed returns the digest identity for a user and a password.
func (s *Service) hashed(user, password string) (messages.Identity, error) {
	if password == "" {
		return messages.Identity{}, badRequest("the ACL entry for the digest user %q needs a password", user)
	}
	ids, err := s.env.Auth.Authenticate(auth.Peer{}, nil, messages.SchemeDigest, []byte(user+":"+password))
	if err != nil {
		return messages.Identity{}, badRequest("this server does not accept the digest scheme: %w", err)
	}
	for _, id := range ids {
		if id.Scheme == messages.SchemeDigest {
			return id, nil
		}
	}
	return messages.Identity{}, badRequest("the user %q cannot be used in an ACL", user)
}
