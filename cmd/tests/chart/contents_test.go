//go:build chart && linux

package chart

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// render renders the chart with the text of a values file. Unlike --set, a file gives numbers as floats.
func render(values string, flags ...string) (string, error) {
	c := exec.Command("helm", append([]string{"template", "zk", chart, "--namespace", "prod", "--values", "-"}, flags...)...)
	c.Stdin = strings.NewReader(values)
	return run(c)
}

func TestContentsOfValues(t *testing.T) {
	need(t, "helm")
	t.Parallel()
	var cases []struct {
		Values     yaml.Node
		Refused    string
		Warns      string
		Has, Lacks []string
	}
	check(t, yaml.Unmarshal([]byte(readFile(t, "testdata/contents.yaml")), &cases))
	for _, c := range cases {
		values, err := yaml.Marshal(&c.Values)
		check(t, err)
		out, err := render(string(values), "--set-file", "metrics.prometheusRule.file=../../troupe/deploy/monitoring/alerts.yaml")
		if (err != nil) != (c.Refused != "") || !strings.Contains(fmt.Sprint(err), c.Refused) {
			t.Errorf("%sgot the error %v, want %q", values, err, c.Refused)
			continue
		}
		if c.Warns != "" {
			install := exec.Command("helm", "install", "zk", chart, "--dry-run=client", "--values", "-")
			install.Stdin = strings.NewReader(string(values))
			if notes, err := run(install); !regexp.MustCompile("Warning: .*" + regexp.QuoteMeta(c.Warns)).MatchString(notes) {
				t.Errorf("%sthe notes lack the warning %q: %v", values, c.Warns, err)
			}
		}
		for want, texts := range map[bool][]string{true: c.Has, false: c.Lacks} {
			for _, text := range texts {
				if strings.Contains(out, text) != want {
					t.Errorf("%sthe manifests contain %q: %t, want %t", values, text, !want, want)
				}
			}
		}
	}
}

// A null is refused by name, or gives complete manifests. The values of one map are tested together, which keeps the test quick.
func TestNullValues(t *testing.T) {
	need(t, "helm")
	t.Parallel()
	var defaults fields
	check(t, yaml.Unmarshal([]byte(readFile(t, chart+"/values.yaml")), &defaults))
	refusal := regexp.MustCompile(`(\w+) must not be null`)
	damage := regexp.MustCompile(`(?m)^.*(<nil>|%!|<no value>|: null|(Time|Limit|Port|IPs|Auth|level|every|keep)=0?$).*`)
	var visit func(format string, values fields)
	visit = func(format string, values fields) {
		nulls := ""
		for key, value := range values {
			if inner, _ := value.(fields); len(inner) > 0 {
				visit(fmt.Sprintf(format, key+": {%s}"), inner)
			}
			nulls += " " + key + ": null,"
		}
		for {
			out, err := render(fmt.Sprintf(format, nulls))
			if name := refusal.FindStringSubmatch(fmt.Sprint(err)); name != nil && strings.Contains(nulls, " "+name[1]+":") {
				nulls = strings.Replace(nulls, " "+name[1]+": null,", "", 1)
				continue
			}
			if err != nil || damage.MatchString(out) {
				t.Errorf("%s: %v %s", fmt.Sprintf(format, nulls), err, damage.FindString(out))
			}
			return
		}
	}
	visit("{%s}", defaults)
}

func TestQueriesKeepTheNamespace(t *testing.T) {
	alerts := readFile(t, "../../troupe/deploy/monitoring/alerts.yaml")
	dashboard := readFile(t, "../../troupe/deploy/monitoring/dashboard.json")
	for _, aggregation := range regexp.MustCompile(`\b(sum|min|max|avg|count|on)\s*(by\s*)?\([^)]*`).FindAllString(alerts, -1) {
		if !strings.Contains(aggregation, "(namespace, job") {
			t.Errorf("an alert drops the namespace: %s", aggregation)
		}
	}
	for line := range strings.Lines(dashboard) {
		if strings.Contains(line, `"expr"`) && strings.Count(line, "$namespace") != max(1, strings.Count(line, "$job")) {
			t.Errorf("a panel mixes namespaces: %s", line)
		}
	}
}

func TestContentsOfExistingObjects(t *testing.T) {
	r := newRelease(t)
	r.kubectl("create", "configmap", "variables", "--from-literal", "ZOO_ENABLE_ADMIN_SERVER=no")
	r.kubectl("create", "secret", "generic", "variables", "--from-literal", "TROUPE_ADMIN_SERVER_PORT=9990")
	r.refuses("extraEnvVarsCM=variables", "extraEnvVarsCM sets ZOO_ENABLE_ADMIN_SERVER")
	r.refuses("extraEnvVarsSecret=variables", "extraEnvVarsSecret sets TROUPE_ADMIN_SERVER_PORT")

	store := scratch + "/server.pem"
	r.kubectl("create", "secret", "generic", "no-ca", "--from-file", "tls.crt="+store, "--from-file", "tls.key="+store)
	const client = "replicaCount=1,tls.client.enabled=true,tls.client.existingSecret=no-ca"
	r.refuses("tls.quorum.enabled=true,tls.quorum.existingSecret=no-ca", "lacks the key ca.crt")
	r.refuses(client+",tls.client.auth=need", "lacks the key ca.crt")
	r.start()
	r.startWriter()
	r.upgrade(client)
	r.settle(1)
}
