package auth

import "github.com/troupekeeper/troupe/messages"

// Listed reports whether any entry of list matches one of ids, using the same matching as for ACL entries. Unlike an ACL check, it
// makes no exception for the superuser or for skipACL.
func (r *Registry) Listed(list, ids []messages.Identity) bool {
	for i := range list {
		if r.meant(&list[i], ids) {
			return true
		}
	}
	return false
}
