//go:build chart && linux

package chart

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
)

// The chart cannot change the defaults of existing releases, so a finding of the status stands in for some of its protections.
func TestSecureSetupsHaveTheSameProtections(t *testing.T) {
	need(t, "helm")
	provisioned := func(commands ...string) string {
		dir := t.TempDir()
		for _, args := range commands {
			check(t, cmdtest.Run(t, provision.NewInit(""), append(strings.Fields(args), "--out", dir)...).Err)
		}
		return readFile(t, filepath.Join(dir, "10.0.0.1", "zoo.cfg"))
	}
	rendered, err := render("auth: {client: {enabled: true, clientUser: app}}", "--show-only", "templates/configmap.yaml")
	check(t, err)
	findings := readFile(t, "../../troupe/manual/findings.md")
	for setup, config := range map[string]string{
		"init": provisioned("10.0.0.1"), "migration": provisioned("10.0.0.1 --follow-zookeeper zk", "--finish-migration"),
		"chart": rendered,
	} {
		for _, p := range []struct{ setting, exempt, finding string }{
			{setting: `sessionRequireClientSASLAuth=true`},
			{setting: `superUser`},
			{setting: `sslQuorum=true|quorum.auth.serverRequireSasl=true`},
			{`secureClientPort=`, "chart", "open_to_network"},
			{`admin.auth=true`, "chart", "open_to_network"},
		} {
			reported := strings.Contains(p.exempt, setup) && strings.Contains(findings, "`"+p.finding+"`")
			if !reported && !regexp.MustCompile(`(?m)^ *(`+p.setting+`)`).MatchString(config) {
				t.Errorf("%s lacks %s", setup, p.setting)
			}
		}
	}
}
