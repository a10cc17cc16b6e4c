package restore

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// UserOrigin specifies where the users and protections of the restored ensemble come from. The protections are the limits on clients, the
// quotas, the private subtrees and the ACL of /.
type UserOrigin string

// The origins. A rebuild is the restore of another ensemble's backup into a new ensemble, as after the loss of all disks.
const (
	UsersKept     UserOrigin = "kept"
	UsersRestored UserOrigin = "restored"
	UsersRebuilt  UserOrigin = "rebuilt" // like UsersRestored, but the new ensemble's first admin is kept
)

// userChoice is the result of chooseUsers.
type userChoice struct {
	origin   UserOrigin
	copied   string // the protections that were kept; see protectionsOf
	warnings []string
}

// outdated reports whether the restore would undo a change to the users or protections that it promises to keep.
func (c *userChoice) outdated(live *tree.Shared) (changed bool) {
	live.Read(func(t *tree.Tree) { changed = c.origin == UsersKept && protectionsOf(t) != c.copied })
	return changed
}

// chooseUsers gives a backup's tree the users and protections that the restored ensemble will have. keep is Request.KeepUsers, and foreign
// means that the backup is not known to come from this ensemble.
func (s *Service) chooseUsers(restored *tree.Tree, live *tree.Shared, keep *bool, foreign bool) (*userChoice, error) {
	current := s.initialUsers // they are in effect until they are stored
	rebuild := false
	live.Read(func(t *tree.Tree) {
		rebuild = foreign && hasOnlyFirstUsers(t, s.initialUsers)
		if text := policy.StoredUsers(t); text != nil {
			current, _ = users.Parse(text) // an invalid table has no users
		}
	})
	saved, _ := users.Parse(policy.StoredUsers(restored)) // nil if the backup has none
	switch {
	case rebuild && (keep == nil || !*keep):
		warnings, err := keepFirstUsers(restored, saved, current)
		return &userChoice{origin: UsersRebuilt, warnings: warnings}, err
	case keep != nil && !*keep:
		return &userChoice{origin: UsersRestored}, nil
	}
	copied, err := keepProtections(restored, live)
	choice := &userChoice{origin: UsersKept, copied: copied}
	if lost := missingUsers(saved, current); foreign && len(lost) > 0 {
		choice.warnings = append(choice.warnings, "these users of the backup are not restored: "+strings.Join(lost, ", ")+
			". If you are rebuilding a lost ensemble, pass --keep-users=false")
	}
	for _, q := range restored.ExceededQuotas() {
		choice.warnings = append(choice.warnings, fmt.Sprintf("the restored %s has %s: raise its quota, or it cannot grow", q.Root, q.Excess()))
	}
	return choice, err
}

// keepFirstUsers adds a new ensemble's first users to the saved users of a backup's tree, so that the operator's password still works. It
// omits a user or a password that the backup proves to be outdated, because a leak may have been the reason.
func keepFirstUsers(restored *tree.Tree, saved, first *users.Table) (warnings []string, err error) {
	if saved == nil { // the user store adds its last users to a tree that has none
		return nil, nil
	}
	for _, u := range first.All() {
		later, exists := saved.Find(u.Name)
		switch {
		case exists && later.ID == u.ID && !slices.Equal(later.Password, u.Password), exists && slices.Contains(saved.RemovedAdmins, u.ID):
			warnings = append(warnings, "the first password of "+u.Name+" was replaced before the backup, so only the backup's password "+
				"works after the restore")
		case slices.Contains(saved.RemovedAdmins, u.ID):
			warnings = append(warnings, u.Name+" was removed before the backup, so only the backup's admins can log in after the restore")
		case !exists:
			warnings = append(warnings, "the backup has no user "+u.Name+", who is kept with this ensemble's password")
			saved = saved.With(u)
		default:
			saved = saved.With(u)
		}
	}
	text, err := saved.Encode()
	if err == nil {
		restored.ReplaceData(messages.UsersTablePath, text)
	}
	return warnings, err
}

// missingUsers returns the names that only the first table has.
func missingUsers(from, in *users.Table) (names []string) {
	for _, u := range from.All() {
		if _, ok := in.Find(u.Name); !ok {
			names = append(names, u.Name)
		}
	}
	return names
}

// IsNew reports whether this ensemble has no data to lose, and no users but its unchanged first admin. ok is false if this server is not
// serving.
func (s *Service) IsNew() (isNew, ok bool) {
	view := s.env.View()
	if view == nil {
		return false, false
	}
	view.Tree.Read(func(t *tree.Tree) { isNew = hasOnlyFirstUsers(t, s.initialUsers) && !hasClientData(t) })
	return isNew, true
}

// hasClientData reports whether a tree has a node outside /zookeeper that would outlast its clients' sessions.
func hasClientData(t *tree.Tree) bool {
	for path, n := range t.Walk {
		own := len(path) <= len(messages.RootPath) || messages.HasPathPrefix(string(path), messages.SystemPath)
		if !own && !n.Owner().IsEphemeral() {
			return true
		}
	}
	return false
}

// hasOnlyFirstUsers reports whether a tree has no stored users, only the initial ones, or one user that has never been changed. An ensemble
// whose users have changed and that has data is in use, even if all other users have been removed.
func hasOnlyFirstUsers(t *tree.Tree, initial *users.Table) bool {
	text := policy.StoredUsers(t)
	if text == nil {
		return true
	}
	stored, err := users.Parse(text)
	if err != nil {
		return false
	}
	node, _ := t.LookupString(messages.UsersTablePath)
	if node.Version() != 0 && hasClientData(t) {
		return false
	}
	all := stored.All()
	return len(all) == 0 || (len(all) == 1 && node.Version() == 0) || reflect.DeepEqual(all, initial.All())
}
