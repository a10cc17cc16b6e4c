package config

import (
	"slices"
	"strings"
	"testing"
)

const annHash = "digest:ann:lK75jTNcA+U9vtVEw5vB51mj/w4="

// TestAdminRoles checks that assigning a role makes authentication required, and that distinguished names may contain commas.
func TestAdminRoles(t *testing.T) {
	for _, c := range []struct {
		keys    map[string]string
		closed  bool
		viewers []string
		warning string
	}{
		{map[string]string{}, false, nil, ""},
		{map[string]string{"admin.auth": "true"}, true, nil, "only stored users with a role"},
		{map[string]string{"admin.viewers": annHash}, true, []string{annHash}, ""},
		{map[string]string{"admin.operators": "ip:10.0.0.0/8, x509:CN=ann"}, true, nil, ""},
		{
			map[string]string{"admin.viewers": "x509:CN=ann,OU=a b,O=Example , " + annHash + ",ip:::1"}, true,
			[]string{"x509:CN=ann,OU=a b,O=Example", annHash, "ip:::1"}, "",
		},
		{map[string]string{"admin.viewers": "world:anyone", "admin.auth": "false"}, false, []string{"world:anyone"},
			"authentication is disabled"},
	} {
		conf, warnings, err := loadText("dataDir=/d\nclientPort=1\n", memoryFiles{}, nil, c.keys)
		if err != nil {
			t.Errorf("%v: %v", c.keys, err)
			continue
		}
		a := conf.AdminAccess
		if a.Required != c.closed || !slices.Equal(a.Viewers, c.viewers) {
			t.Errorf("%v: %+v", c.keys, a)
		}
		if said := len(warnings) > 0 && strings.Contains(warnings[0].String(), c.warning); said != (c.warning != "") {
			t.Errorf("%v: warnings %v", c.keys, warnings)
		}
	}
}

// TestWrongAdminRoles checks that an invalid entry is reported by position and never printed, because it may be a password.
func TestWrongAdminRoles(t *testing.T) {
	for entry, remedy := range map[string]string{
		"hunter2":                "scheme:id",
		"digest:hunter2":         "openssl dgst -sha1",
		"digest:ann:hunter2":     "openssl dgst -sha1",
		annHash + ",digest:ann:": "entry 2",
		"super:hunter2":          "without being listed",
		"world:hunter2":          "world:anyone",
		"world:anyone":           "world:anyone is not allowed here",
	} {
		_, _, err := loadText("dataDir=/d\nclientPort=1\nadmin.admins="+entry, memoryFiles{}, nil, nil)
		if err == nil || !strings.Contains(err.Error(), remedy) || !strings.Contains(err.Error(), "admin.admins") ||
			strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
