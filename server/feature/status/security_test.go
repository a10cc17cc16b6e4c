package status

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

func TestSecurityFindings(t *testing.T) {
	login := func(value string) *Security {
		return &Security{Settings: map[string]string{"sessionRequireClientSASLAuth": value}}
	}
	users := func(sum string) *Security { return &Security{secrets: map[string]string{"the users": sum}} }
	shared := func(key, value string) *Security { return &Security{shared: map[string]string{key: value}} }
	for _, c := range []struct {
		postures []*Security
		code     string
		verdict  Severity
	}{
		{[]*Security{login("true"), nil, login("true")}, "", OK},
		{[]*Security{login("true"), login("false"), nil}, securityDiffers, Degraded},
		{[]*Security{users("a"), users("b"), users("a")}, securityDiffers, OK},
		{[]*Security{shared("backup.dir", "/share"), {}, shared("backup.dir", "/share")}, "", OK},
		{[]*Security{shared("backup.dir", "/share"), shared("backup.dir", "backups")}, settingsDiffer, Degraded},
		{[]*Security{shared("backup.dir", "s3://a"), shared("backup.dir", "s3://b")}, settingsDiffer, Degraded},
		{[]*Security{shared("backup.dir", "/a"), shared("backup.dir", "/b")}, settingsDiffer, OK},
		{[]*Security{shared("audit.enable", "true"), shared("audit.enable", "false")}, settingsDiffer, Degraded},
		{[]*Security{shared("tickTime", "1000"), shared("tickTime", "2000")}, settingsDiffer, OK},
		{[]*Security{{Open: []string{"no login"}}, {Open: []string{"no login"}}}, openToNetwork, OK},
		{[]*Security{{FailedReloads: []string{"the JAAS file"}}}, reloadFailed, Degraded},
		{[]*Security{{revokes: true, shared: map[string]string{}}, {}}, crlIgnored, OK},
		{[]*Security{{revokes: true, shared: map[string]string{}}, {shared: map[string]string{}}}, "", OK},
		{[]*Security{{NotInUse: []string{"key.pem"}}}, fileNotInUse, OK},
		{[]*Security{{RootOpen: true, Settings: map[string]string{"sasl.rootUsers": "admin"}}}, rootOpen, OK},
		{[]*Security{{RootOpen: true, Settings: map[string]string{"sasl.rootUsers": "unset"}}}, "", OK},
	} {
		a := &assessment{Report: &Report{}}
		for i, s := range c.postures {
			a.Members = append(a.Members, Member{ID: messages.ServerID(i + 1), Role: "participant", Facts: &Facts{Security: s}})
		}
		a.security()
		a.conclude()
		var codes []string
		for _, f := range a.Findings {
			codes = append(codes, f.Code)
		}
		if strings.Join(codes, " ") != c.code || a.Verdict != c.verdict {
			t.Errorf("want %q and %s, got %s: %+v", c.code, c.verdict, a.Verdict, a.Findings)
		}
		public, err := json.Marshal(a.Overview())
		if err != nil || c.code != "" && strings.Contains(string(public), c.code) {
			t.Errorf("a caller without a role sees %s (%v)", public, err)
		}
	}
}

func TestOwnWarningsAreNotMasked(t *testing.T) {
	list := latestWarnings([]byte(`{"level":"warn","component":"admin","message":"passwords are sent unencrypted"}
{"level":"warn","component":"mine","message":"password hunter2"}`))
	if len(list) != 2 || list[0].Text != "password ***" || list[1].Text != "passwords are sent unencrypted" {
		t.Errorf("got %+v", list)
	}
}

func TestEarlierReleaseLacksStoredUsers(t *testing.T) {
	text, err := users.Initial("admin", "password")
	table, parseErr := users.Parse(text)
	scheme := &auth.SASL{Users: new(users.Directory)}
	registry, registryErr := auth.NewRegistry(scheme)
	if err := errors.Join(err, parseErr, registryErr); err != nil {
		t.Fatal(err)
	}
	calls := members.New(members.Options{Self: 1})
	defer calls.Close()
	failure := members.ErrEarlierRelease
	calls.Handle(callSecurity, func(context.Context, *members.Request, io.Writer) error { return failure })
	findings := func() []feature.Finding {
		facts := &Facts{}
		(&Collector{env: &words.Environment{Members: calls, Auth: registry}}).addSecurity(t.Context(), []Answer{{ID: 1, Facts: facts}})
		return facts.findings
	}
	if found := findings(); len(found) > 0 {
		t.Errorf("without stored users: %+v", found)
	}
	scheme.Users.Set(table)
	if found := findings(); len(found) != 1 || found[0].Code != lacksUsers || found[0].Degraded {
		t.Errorf("with stored users: %+v", found)
	}
	failure = errors.New("another failure")
	if found := findings(); len(found) > 0 {
		t.Errorf("for a member of this release: %+v", found)
	}
}
