package status

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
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

func TestSettingsMayDifferByReleaseDefaults(t *testing.T) {
	member := func(id messages.ServerID, release, value string) *Member {
		return &Member{ID: id, Facts: &Facts{Release: release, Security: &Security{shared: map[string]string{"followerCommit": value}}}}
	}
	for release, want := range map[string]bool{"0.7.0": true, "0.8.0": false} {
		a := &assessment{Report: &Report{}}
		a.compareSettings([]*Member{member(1, release, "false"), member(2, "0.8.0", "true")})
		if len(a.Findings) != 1 || strings.Contains(a.Findings[0].Text, "finish the upgrade") != want {
			t.Errorf("beside %s: %+v", release, a.Findings)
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
