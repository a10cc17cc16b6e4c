//go:build chart && linux

package chart

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestLint(t *testing.T) {
	need(t, "helm")
	for _, values := range []string{"../../troupe/deploy/chart/values.yaml", "testdata/everything.yaml", "testdata/bitnami.yaml"} {
		mustRun(t, "helm", "lint", "--strict", chart, "--values", values)
	}
}

func TestRefusedValues(t *testing.T) {
	need(t, "helm")
	t.Parallel()
	for values, message := range map[string]string{
		"auth.enabled=true":                   "enabled",
		"tls.client.auth=required":            "auth",
		"leaderPrefer={1,2}":                  "leaderPrefer",
		"replicaCount=0":                      "replicaCount",
		"existingConfigmap=mine":              "existingConfigmap is not supported",
		"command={/my/start.sh}":              "command is not supported",
		"resourcesPreset=micro":               "resourcesPreset is not supported",
		"minServerId=11":                      "minServerId must be 1",
		"podManagementPolicy=OrderedReady":    "must be Parallel",
		"image.repository=bitnami/zookeeper":  "is a ZooKeeper image",
		"readinessProbe.enabled=false":        "readinessProbe.enabled must be true",
		"configuration=server.1=a:2888:3888":  "configuration sets server.1",
		"persistence.enabled=false":           "persistence.allowDataLoss",
		"persistence.existingClaim=mine":      "requires replicaCount=1",
		"auth.client.enabled=true":            "requires a user",
		"auth.quorum.serverUsers=other":       "must include auth.quorum.learnerUser",
		"tls.quorum.enabled=true":             "requires a certificate",
		"service.disableBaseClientPort=true":  "requires tls.client.enabled",
		"metrics.serviceMonitor.enabled=true": "require metrics.enabled",
		"backup.s3.url=gs://b":                "url",
		"backup.s3.url=s3://b":                "without backup.enabled",

		"backup.enabled=true,backup.s3.url=s3://b,backup.persistence.perMember=true":       "replaces the backup volume",
		"backup.enabled=true,backup.s3.url=s3://b,networkPolicy.allowExternalEgress=false": "would block backup.s3.url",
	} {
		if out, err := exec.Command("helm", "template", chart, "--set", values).CombinedOutput(); err == nil ||
			!strings.Contains(string(out), message) {
			t.Errorf("%s: got %v: %.300s, want %q", values, err, out, message)
		}
	}
}

// Tools that cannot look up the stored Secrets must get the same manifests each time, provided that the Secrets exist already.
func TestRenderingIsRepeatable(t *testing.T) {
	need(t, "helm")
	args := []string{"template", chart, "--set", "auth.quorum.existingSecret=quorum,auth.internal.existingSecret=internal"}
	if first := mustRun(t, "helm", args...); first != mustRun(t, "helm", args...) || strings.Contains(first, "kind: Secret") {
		t.Errorf("the manifests contain generated values:\n%s", first)
	}
}

func TestValuesForZones(t *testing.T) {
	need(t, "helm")
	out := mustRun(t, "helm", "template", chart, "--set", "leaderPrefer={zk-0,zk-1},followerCommit=false")
	if !strings.Contains(out, "leader.prefer=zk-0,zk-1\n") || !strings.Contains(out, "followerCommit=false\n") {
		t.Errorf("the manifests lack the keys:\n%s", out)
	}
	out = mustRun(t, "helm", "template", chart, "--set", "leaderPrefer=null")
	if strings.Contains(out, "leader.prefer") || strings.Contains(out, "followerCommit") {
		t.Errorf("the manifests have the keys without the values:\n%s", out)
	}
}

func TestBucketReplacesTheBackupVolume(t *testing.T) {
	need(t, "helm")
	out := mustRun(t, "helm", "template", chart, "--set", "backup.enabled=true,backup.s3.url=s3://bucket/zk,"+
		"backup.s3.endpoint=https://store.example,backup.s3.region=north,backup.s3.existingSecret=keys")
	for _, want := range []string{
		"backup.dir=s3://bucket/zk\n", `{name: AWS_ENDPOINT_URL_S3, value: "https://store.example"}`, `{name: AWS_REGION, value: "north"}`,
		`{name: "keys", key: "AWS_ACCESS_KEY_ID"}`, `{name: "keys", key: "AWS_SECRET_ACCESS_KEY"}`,
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the manifests lack %q", want)
		}
	}
	if strings.Contains(out, "backups") {
		t.Errorf("the manifests have a backup volume:\n%s", out)
	}
}

func (r *release) createClaim(name string) {
	labels := fields{"app.kubernetes.io/instance": "zk", "app.kubernetes.io/component": "zookeeper"}
	spec := fields{"accessModes": []string{"ReadWriteOnce"}, "resources": fields{"requests": fields{"storage": "1Gi"}}}
	claim := fields{"metadata": fields{"name": name, "labels": labels}, "spec": spec}
	check(r.t, call(http.MethodPost, r.path("persistentvolumeclaims"), claim, nil))
}

// admitted waits until the StatefulSet's controller has created pod 0, which proves that it passes the Pod Security admission.
func (r *release) admitted() {
	r.t.Helper()
	await(r.t, "pod 0", func() error { return call(http.MethodGet, r.path("pods", r.name+"-0"), nil, nil) })
}

func TestUpgradesOfAllValues(t *testing.T) {
	r := newRelease(t)
	for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
		plural := strings.ToLower(kind) + "s"
		schema := fields{"openAPIV3Schema": fields{"type": "object", "x-kubernetes-preserve-unknown-fields": true}}
		check(t, call(http.MethodPost, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", fields{
			"metadata": fields{"name": plural + ".monitoring.coreos.com"},
			"spec": fields{"group": "monitoring.coreos.com", "scope": "Namespaced", "names": fields{"kind": kind, "plural": plural},
				"versions": []fields{{"name": "v1", "served": true, "storage": true, "schema": schema}}},
		}, nil))
	}
	r.kubectl("wait", "--for=condition=Established", "--all", "customresourcedefinitions")
	r.upgrade("replicaCount=5", "--values", "testdata/everything.yaml",
		"--set-file", "metrics.prometheusRule.file=../../troupe/deploy/monitoring/alerts.yaml")
	r.admitted()
	if rules := r.kubectl("get", "prometheusrule", r.name, "-o", "yaml"); !strings.Contains(rules, `job="zk-troupe-metrics"`) ||
		!strings.Contains(rules, "{{ $labels.instance }}") || !strings.Contains(rules, "alert: Mine") {
		t.Errorf("the rules are incomplete:\n%s", rules)
	}
	if cfg := r.kubectl("get", "configmap", r.name, "-o", "yaml"); !strings.Contains(cfg, "tickTime = 1000") ||
		strings.Contains(cfg, "tickTime=2000") || !strings.Contains(cfg, "snapCount=2000000") {
		t.Errorf("zoo.cfg is wrong:\n%s", cfg)
	}

	passwords := func() map[string]string {
		data, err := r.secret("zk-troupe-client-auth")
		check(t, err)
		return data
	}
	before := passwords()
	r.upgrade(`auth.client.serverUsers=new\,bob`)
	if was, is := strings.Split(before["server-password"], ","), strings.Split(passwords()["server-password"], ","); is[1] != was[1] ||
		slices.Contains(was, is[0]) {
		t.Errorf("the passwords of amy and bob were %v, and those of new and bob are %v", was, is)
	}
}

func TestUnsafeUpgrades(t *testing.T) {
	r := newRelease(t)
	r.upgrade("replicaCount=3")
	r.admitted()
	r.refuses("tls.quorum.enabled=true,tls.quorum.autoGenerated=true", "kubectl delete statefulset")
	r.refuses("auth.quorum.learnerPassword=changed", "new quorum password")
	r.refuses("containerPorts.election=3999", "cannot change after the installation")
	r.refuses("fullnameOverride=renamed", "would start an empty ensemble")

	r.kubectl("annotate", "statefulset", r.name, "troupe/quorum-")
	r.refuses("replicaCount=3", "belongs to another chart")

	before, err := r.secret("zk-troupe-internal-auth")
	check(t, err)
	r.kubectl("delete", "statefulset", r.name, "--cascade=foreground")
	r.refuses("replicaCount=1", "may hold writes")
	r.upgrade("tls.quorum.enabled=true,tls.quorum.autoGenerated=true,auth.quorum.learnerPassword=changed")
	if after, err := r.secret("zk-troupe-internal-auth"); err != nil || !maps.Equal(before, after) {
		t.Errorf("the generated secrets changed: %v", err)
	}
}

func TestBitnamiValues(t *testing.T) {
	r := newRelease(t)
	r.name = "zk-zookeeper"
	r.upgrade("replicaCount=1", "--values", "testdata/bitnami.yaml")
	r.admitted()
	cfg := r.kubectl("get", "configmap", r.name, "-o", "yaml")
	if !strings.Contains(cfg, "ssl.keyStore.location=/etc/troupe-tls/client/server.jks") || !strings.Contains(cfg, "log.level=error") {
		t.Errorf("zoo.cfg is wrong:\n%s", cfg)
	}
	if env := r.kubectl("get", "pod", r.name+"-0", "-o", "yaml"); !strings.Contains(env, "TROUPE_SSL_KEY_STORE_PASSWORD") {
		t.Errorf("the pod lacks the password of the keystore:\n%s", env)
	}
}

func TestNetworkPolicy(t *testing.T) {
	r := newRelease(t)
	r.upgrade("metrics.enabled=true,tls.client.enabled=true,tls.client.autoGenerated=true,service.disableBaseClientPort=true")
	var policy struct {
		Spec struct {
			Ingress []struct {
				From []struct {
					PodSelector struct{ MatchLabels map[string]string }
				}
				Ports []struct{ Port int }
			}
		}
	}
	check(t, json.Unmarshal([]byte(r.kubectl("get", "networkpolicy", r.name, "-o", "json")), &policy))
	open := map[string]string{}
	for _, rule := range policy.Spec.Ingress {
		from := "any pod"
		if len(rule.From) > 0 {
			from = rule.From[0].PodSelector.MatchLabels["app.kubernetes.io/component"]
		}
		open[from] += fmt.Sprint(rule.Ports)
	}
	if want := (map[string]string{"zookeeper": "[]", "scale-down": "[{2181}]", "any pod": "[{3181} {9141}]"}); !maps.Equal(open, want) {
		t.Errorf("the open ports are %v, want %v", open, want)
	}
}
