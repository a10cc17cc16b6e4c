package messages

import "strings"

// Perm is a set of permission bits.
type Perm int32

// The permission bits of an ACL entry.
const (
	PermRead   Perm = 1
	PermWrite  Perm = 2
	PermCreate Perm = 4
	PermDelete Perm = 8
	PermAdmin  Perm = 16
	PermAll    Perm = 31
)

// String prints the letters that zkCli uses, in its order: c d r w a.
func (p Perm) String() string {
	var b strings.Builder
	for _, l := range permLetters {
		if p&l.perm != 0 {
			b.WriteByte(l.letter)
		}
	}
	return b.String()
}

var permLetters = []struct {
	perm   Perm
	letter byte
}{{PermCreate, 'c'}, {PermDelete, 'd'}, {PermRead, 'r'}, {PermWrite, 'w'}, {PermAdmin, 'a'}}

// Schemes that the server knows without any provider.
const (
	SchemeWorld  = "world"
	SchemeAuth   = "auth"
	SchemeDigest = "digest"
	SchemeIP     = "ip"
	SchemeSuper  = "super"
	WorldAnyone  = "anyone"
)

// Identity is who a client is (or whom an ACL entry means) under one scheme.
type Identity struct {
	Scheme string
	ID     string
}

// Size is how much an identity takes in a message between servers, in bytes.
func (i *Identity) Size() int { return len(i.Scheme) + len(i.ID) + 11 }

// ACL grants permissions to one identity.
type ACL struct {
	Perms Perm
	ID    Identity
}

// String prints the entry as zkCli writes it: scheme:id:perms.
func (a ACL) String() string { return a.ID.Scheme + ":" + a.ID.ID + ":" + a.Perms.String() }

// ACLSize is how much a list takes in a transaction, in bytes, or some more.
func ACLSize(list []ACL) int {
	n := 5
	for i := range list {
		n += list[i].ID.Size() + 6
	}
	return n
}

// WorldACL is the list with one entry that gives perms to everybody.
func WorldACL(perms Perm) []ACL {
	return []ACL{{Perms: perms, ID: Identity{Scheme: SchemeWorld, ID: WorldAnyone}}}
}

// DetachACL replaces the strings of list with copies, so that they no longer refer to a larger buffer. The copies share one allocation,
// which makes a long list cheap to build and to garbage-collect.
func DetachACL(list []ACL) {
	size := 0
	for i := range list {
		if size += len(list[i].ID.ID); i == 0 || list[i].ID.Scheme != list[i-1].ID.Scheme {
			size += len(list[i].ID.Scheme)
		}
	}
	var text strings.Builder
	text.Grow(size)
	clone := func(s string) string {
		text.WriteString(s)
		return text.String()[text.Len()-len(s):]
	}
	scheme := ""
	for i := range list {
		id := &list[i].ID
		if id.Scheme != scheme {
			scheme = clone(id.Scheme)
		}
		id.Scheme, id.ID = scheme, clone(id.ID)
	}
}
