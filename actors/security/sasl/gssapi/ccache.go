package gssapi

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/messages"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// readCache loads the tickets from the credential cache that kinit writes, and returns the cache's principal.
func (t *tickets) readCache() (principal, error) {
	path, err := cachePath(t.cache)
	if err != nil {
		return principal{}, err
	}
	content, err := limited.ReadFile(path, limited.Keys)
	if errors.Is(err, os.ErrNotExist) {
		return principal{}, fmt.Errorf("credential cache %s not found: run kinit; if krb5.conf specifies a different cache, first export "+
			"KRB5CCNAME=FILE:%s", path, path)
	}
	if err != nil {
		return principal{}, fmt.Errorf("credential cache: %w", err)
	}
	var cache credentials.CCache
	if err := guard(func() error { return cache.Unmarshal(content) }); err != nil {
		return principal{}, fmt.Errorf("%s is not a valid credential cache: run kinit again", path)
	}
	owner := principal{cache.GetClientPrincipalName(), cache.GetClientRealm()}
	if t.self.realm != "" && owner.String() != t.self.String() {
		return principal{}, fmt.Errorf("credential cache %s belongs to %s, not to %s: run kinit %s", path, owner, t.self, t.self)
	}
	for _, entry := range cache.GetEntries() {
		var value messages.Ticket
		if err := value.Unmarshal(entry.Ticket); err != nil || entry.Client.Realm != owner.realm ||
			!entry.Client.PrincipalName.Equal(owner.name) {
			continue
		}
		t.keep(principal{entry.Server.PrincipalName, entry.Server.Realm}, &ticket{owner, value, entry.Key, entry.EndTime})
	}
	return owner, nil
}

// cachePath resolves the name of a credential cache to a file. An empty name means the user's default cache.
func cachePath(name string) (string, error) {
	if name == "" {
		name = os.Getenv("KRB5CCNAME")
	}
	if name == "" {
		return fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid()), nil
	}
	kind, path, found := strings.Cut(name, ":")
	switch {
	case !found || strings.Contains(kind, "/"):
		return name, nil
	case kind == "FILE":
		return path, nil
	case kind == "DIR" && strings.HasPrefix(path, ":"):
		return path[1:], nil
	case kind == "DIR":
		primary, err := limited.ReadFile(filepath.Join(path, "primary"), limited.Keys)
		if errors.Is(err, os.ErrNotExist) {
			return filepath.Join(path, "tkt"), nil
		}
		return filepath.Join(path, strings.TrimSpace(string(primary))), err
	}
	return "", fmt.Errorf("cannot read credential cache %s: only file-based caches are supported; export KRB5CCNAME=FILE:/path and run "+
		"kinit again",
		name)
}
