package policy

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// Adoption gives the existing nodes of a subtree to its owner.
type Adoption struct {
	Root      string
	Record    users.Subtree
	Seals     bool // the command seals the subtree
	Confirmed bool // the operator has confirmed the command
}

// ACL returns the new ACL of the node at path. parent is the new ACL of its parent, and edited reports whether a setACL has changed acl.
func (a *Adoption) ACL(path string, acl, parent []messages.ACL, edited bool) []messages.ACL {
	s := a.Record
	acl = Reassign(acl, s.Previous, s.User)
	switch {
	case path == a.Root && s.Unfinished: // new nodes inherit this ACL, so it must admit the owner and exclude the world
		acl = slices.Concat(Private(s.User), slices.DeleteFunc(slices.Clone(acl), func(entry messages.ACL) bool {
			return entry.ID.Scheme == messages.SchemeWorld || entry.ID == login(s.User)
		}))
	case s.Unfinished || a.Seals || !edited: // otherwise the owner may have opened the node deliberately
		acl = users.Subtrees{a.Root: s}.NodeACL(path, acl, parent)
	}
	if s.Unfinished || a.Confirmed { // this needs confirmation, because the digest may be a fence
		acl = WithLogin(acl, s.User)
	}
	return acl
}

// WithLogin returns an ACL that also gives a user's login the permissions of the digests with its name, which match only one password.
func WithLogin(acl []messages.ACL, user string) []messages.ACL {
	added := messages.ACL{ID: login(user)}
	for _, entry := range acl {
		if entry.ID.Scheme == messages.SchemeDigest && auth.UserName(entry.ID) == user {
			added.Perms |= entry.Perms
		}
	}
	if added.Perms&^permsOf(user, acl) == 0 {
		return acl
	}
	return append(slices.Clone(acl), added)
}

// SoleUser returns the user for whom acl is the result of Private, or "". Such a user counts as the owner of a root that has no record.
func SoleUser(acl []messages.ACL) string {
	if len(acl) == 1 && slices.Equal(acl, Private(acl[0].ID.ID)) {
		return acl[0].ID.ID
	}
	return ""
}

// Reassign returns acl with the entries of one owner given to another. It returns acl itself if one of them is "".
func Reassign(acl []messages.ACL, from, to string) []messages.ACL {
	if from == "" || to == "" || from == to {
		return acl
	}
	var result []messages.ACL
	for _, entry := range acl {
		if entry.ID == login(from) {
			entry.ID = login(to)
		}
		if entry.ID != login(to) || !slices.Contains(result, entry) {
			result = append(result, entry)
		}
	}
	return result
}

// isOtherUser reports whether id is a login, a digest or a certificate with a name other than owner.
func isOtherUser(id messages.Identity, owner string) bool {
	user, isCertificate := certificateUser(id)
	if !isCertificate {
		user = auth.UserName(id)
	}
	return user != owner && id.Scheme != messages.SchemeWorld && id.Scheme != messages.SchemeIP
}

// maxOthers limits the result of AppendOthers, because each node may name another user.
const maxOthers = 1000

// AppendOthers adds the users other than owner that acl admits to a sorted list, as "scheme:name". Imports and restores report them,
// because their source does not always show whether a user is a former owner or was admitted deliberately.
func AppendOthers(names []string, acl []messages.ACL, owner string) []string {
	for _, entry := range acl {
		if entry.Perms == 0 || !isOtherUser(entry.ID, owner) {
			continue
		}
		name := entry.ID.Scheme + ":" + auth.ReportedName(entry.ID)
		if i, found := slices.BinarySearch(names, name); !found && len(names) < maxOthers {
			names = slices.Insert(names, i, name)
		}
	}
	return names
}
