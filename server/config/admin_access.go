package config

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// AdminAccess configures authentication and roles for the HTTP ports.
type AdminAccess struct {
	Required     bool // every request except health probes must be authenticated
	ForwardedFor bool // take the client address from a proxy's X-Forwarded-For header

	// The identities that have each role, as scheme:id.
	Viewers, Operators, Admins []string
}

// identityStart matches the "scheme:" prefix of an entry. A comma that is not followed by such a prefix is part of a certificate's
// distinguished name.
var identityStart = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*:`)

// joinNames rejoins distinguished names that were split at their own commas, such as CN=ann,O=Example.
func joinNames(pieces []string) []string {
	var list []string
	for _, piece := range pieces {
		if n := len(list); n > 0 && !identityStart.MatchString(piece) {
			list[n-1] += "," + piece
			continue
		}
		list = append(list, piece)
	}
	return list
}

// Identities parses one of the role lists of AdminAccess.
func Identities(list []string) []messages.Identity {
	ids := make([]messages.Identity, len(list))
	for i, entry := range list {
		ids[i].Scheme, ids[i].ID, _ = strings.Cut(entry, ":")
	}
	return ids
}

// applyAdminAccess decides whether authentication is required and validates the role lists. A malformed identity is an error, because
// it would match no user and so lock out the intended one.
func (l *loader) applyAdminAccess() {
	a := &l.cfg.AdminAccess
	named := false
	for _, list := range []struct {
		key   string
		names *[]string
	}{{"admin.viewers", &a.Viewers}, {"admin.operators", &a.Operators}, {"admin.admins", &a.Admins}} {
		*list.names = joinNames(*list.names)
		named = named || len(*list.names) > 0
		for i, entry := range *list.names {
			if text := l.wrongIdentity(entry); text != "" {
				l.fail(list.key, fmt.Sprintf("entry %d %s", i+1, text))
			}
		}
	}
	if slices.Contains(a.Admins, "world:"+messages.WorldAnyone) {
		l.fail("admin.admins", "world:anyone is not allowed here, because an admin can replace all data; use it in admin.viewers or "+
			"admin.operators")
	}
	_, set := l.entries["admin.auth"]
	switch {
	case !set:
		a.Required = named
	case a.Required && !named && l.cfg.Access.SuperDigest == "" && l.cfg.SASL.SuperUser == "":
		l.warnIf("admin.auth", func(string) string {
			return "no roles are assigned, so only stored users with a role have access: set admin.viewers, admin.operators or admin.admins"
		})
	case named && !a.Required:
		l.warnIf("admin.auth", func(string) string {
			return "authentication is disabled although admin.viewers, admin.operators or admin.admins is set: remove this line"
		})
	}
}

// wrongIdentity describes why an entry is invalid, or returns "" if it is valid. It never quotes the entry, which may contain a
// password.
func (l *loader) wrongIdentity(entry string) string {
	if !identityStart.MatchString(entry) {
		return "is not of the form scheme:id, for example sasl:ann, digest:ann:<base64 hash>, ip:10.0.0.0/8 or x509:CN=ann"
	}
	id := Identities([]string{entry})[0]
	switch id.Scheme {
	case messages.SchemeWorld:
		if id.ID != messages.WorldAnyone {
			return "is not a valid identity: the only id of the world scheme is world:anyone"
		}
	case messages.SchemeAuth, messages.SchemeSuper:
		return "is not a valid identity: the superuser has all roles without being listed"
	case messages.SchemeDigest:
		algorithm, length := "sha1", 20
		switch strings.ReplaceAll(strings.ToUpper(l.cfg.Access.DigestAlgorithm), "-", "") {
		case "SHA256":
			algorithm, length = "sha256", 32
		case "SHA512":
			algorithm, length = "sha512", 64
		}
		_, hash, _ := strings.Cut(id.ID, ":")
		if sum, err := base64.StdEncoding.DecodeString(hash); err != nil || len(sum) != length {
			return fmt.Sprintf("does not contain a valid digest hash; compute one with: printf %%s USER:PASSWORD | openssl dgst -%s -binary | "+
				"openssl base64", algorithm)
		}
	}
	return ""
}
