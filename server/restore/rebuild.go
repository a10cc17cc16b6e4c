package restore

import (
	"reflect"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/protection"
)

// A rebuild is the restore of another ensemble's backup into a new ensemble, as after the loss of all disks.

// IsNew reports whether this ensemble has no users, or only its unchanged first admin. ok is false if this server is not serving.
func (s *Service) IsNew() (isNew, ok bool) {
	view := s.o.View()
	if view == nil {
		return false, false
	}
	view.Tree.Read(func(t *tree.Tree) { isNew = hasOnlyFirstUsers(t, s.o.InitialUsers) })
	return isNew, true
}

// hasOnlyFirstUsers reports whether a tree has no stored users, only the initial ones, or one user that has never been changed.
func hasOnlyFirstUsers(t *tree.Tree, initial *users.Table) bool {
	text := protection.StoredUsers(t)
	if text == nil {
		return true
	}
	stored, err := users.Parse(text)
	if err != nil {
		return false
	}
	node, _ := t.LookupString(messages.UsersTablePath)
	all := stored.All()
	return len(all) == 0 || (len(all) == 1 && node.Version() == 0) || reflect.DeepEqual(all, initial.All())
}
