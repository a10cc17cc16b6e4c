package server

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/config"
)

func TestCheckReportsAllUnusableFiles(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), certtest.New(t, "servers")
	store := ca.Store(certtest.Named("server", "127.0.0.1"))
	garbage, missing := ca.Write("garbage", "garbage"), filepath.Join(dir, "no", "file")
	valid := map[string]string{
		"dataDir": filepath.Join(dir, "new", "data"), "log.file": filepath.Join(dir, "log"), "backup.dir": filepath.Join(dir, "backups"),
		"secureClientPort": "2281", "ssl.keyStore.location": store, "ssl.trustStore.location": ca.Trust(), "join": "localhost",
		"sslQuorum": "true", "ssl.quorum.keyStore.location": store, "ssl.quorum.trustStore.location": ca.Trust(),
		"ssl.keyStore.passwordPath": ca.Write("password", "secret"),
	}
	keeper := t.TempDir()
	if err := os.WriteFile(filepath.Join(keeper, "changelog_1_100000.bin"), []byte("log"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		bad    map[string]string
		starts bool
	}{
		"valid":            {nil, true},
		"backup directory": {map[string]string{"backup.dir": garbage}, true},
		"Keeper's data":    {map[string]string{"dataDir": keeper}, true},
		"corrupt keystore": {map[string]string{"ssl.keyStore.location": garbage}, false},
		"many": {map[string]string{
			"ssl.keyStore.location": missing, "ssl.trustStore.location": missing, "ssl.quorum.keyStore.location": missing,
			"join.tokenFile": garbage, "java.security.auth.login.config": missing, "dataLogDir": garbage,
			"log.file": missing, "users.initialFile": garbage,
		}, false},
	} {
		keys := maps.Clone(valid)
		maps.Copy(keys, c.bad)
		conf, _, err := config.Load("", nil, keys)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		problems := fileProblems(Options{Config: conf}, true)
		for key := range c.bad {
			if !slices.ContainsFunc(problems, func(p config.Problem) bool { return strings.Contains(p.String(), key) }) {
				t.Errorf("%s: %s is not among the problems %v", name, key, problems)
			}
		}
		if c.bad == nil && len(problems) > 0 || (len(fileProblems(Options{Config: conf}, false)) == 0) != c.starts {
			t.Errorf("%s: unexpected result: %v", name, problems)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the check created %v: %v", entries, err)
	}
}

func TestCheckNoticesTheWrongMemberCertificate(t *testing.T) {
	t.Parallel()
	ca, other := certtest.New(t, "members"), certtest.New(t, "others")
	for store, accepted := range map[string]bool{
		ca.Store(certtest.Named("own", "127.0.0.1")):      true,
		ca.Store(certtest.Named("neighbor", "127.0.0.2")): false,
		other.Store(certtest.Named("alien", "127.0.0.1")): false,
	} {
		conf, _, err := config.Load("", nil, map[string]string{
			"dataDir": t.TempDir(), "join": "127.0.0.1", "join.address": "127.0.0.1:2888:3888",
			"sslQuorum": "true", "ssl.quorum.keyStore.location": store, "ssl.quorum.trustStore.location": ca.Trust(),
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := checkMemberCertificate(conf); (err == nil) != accepted {
			t.Errorf("%s: %v", store, err)
		}
	}
}
