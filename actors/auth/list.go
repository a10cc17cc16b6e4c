package auth

import "github.com/troupekeeper/troupe/messages"

// Listed reports whether list matches one of ids, using the same matching as ACL entries. Neither being the superuser nor skipACL
// counts as a match.
func (r *Registry) Listed(list, ids []messages.Identity) bool {
	for i := range list {
		if r.meant(&list[i], ids) {
			return true
		}
	}
	return false
}
