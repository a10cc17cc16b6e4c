//go:build chart && linux

package chart

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// hooks returns the hooks of the release's current revision.
func (r *release) hooks() string {
	r.t.Helper()
	return mustRun(r.t, "helm", "get", "hooks", "zk", "--namespace", r.namespace)
}

// deployer is the flag that makes Helm act as the user of grantEdit.
const deployer = "--kube-as-user=deployer"

// grantEdit gives the deployer the two parts of Kubernetes' role edit.
func (r *release) grantEdit() {
	r.t.Helper()
	for _, role := range []string{"aggregate-to-edit", "aggregate-to-view"} {
		r.kubectl("create", "rolebinding", role, "--clusterrole", "system:"+role, "--user", "deployer")
	}
}

// The default values need only the role edit. A deployer that requests a Role without the right learns that before a rollback.
func TestDeployerWithoutRoles(t *testing.T) {
	r := newRelease(t)
	r.grantEdit()
	await(t, "the installation", func() error { return r.tryUpgrade("replicaCount=3", deployer) })
	r.start()
	r.startWriter()
	r.settle(3)
	r.upgrade("image.tag=missing", deployer)
	r.awaitPods(2, 1)
	check(t, r.rollBack("1", deployer))
	r.settle(3)

	if err := r.tryUpgrade("scaleDownJob.rbac=true", deployer); !strings.Contains(fmt.Sprint(err), "set scaleDownJob.rbac=false") {
		t.Fatalf("a deployer that may not read Roles got %v", err)
	}
	r.kubectl("create", "role", "reader", "--verb=get", "--resource=roles")
	r.kubectl("create", "rolebinding", "reader", "--role", "reader", "--user", "deployer")
	if err := r.tryUpgrade("scaleDownJob.rbac=true", deployer); !strings.Contains(fmt.Sprint(err), "forbidden") {
		t.Fatalf("a deployer that may only read Roles got %v", err)
	}
}

func TestRollbackFitsTheQuota(t *testing.T) {
	r := newRelease(t)
	r.upgrade("resources.limits.cpu=1,resources.limits.memory=1Gi")
	for hard, fits := range map[string]bool{
		"pods=4,limits.cpu=3250m,requests.memory=4Gi,count/jobs.batch=1": true,
		"pods=3": false, "limits.cpu=3": false, "memory=3Gi": false, "count/jobs.batch=0": false,
	} {
		r.kubectl("create", "quota", "team", "--hard", hard)
		r.upgrade("replicaCount=3")
		if hooks := r.hooks(); strings.Contains(hooks, "prepare-rollback") != fits {
			t.Errorf("with the quota %s, the hooks are:\n%s", hard, hooks)
		}
		r.kubectl("delete", "quota", "team")
	}
}

func TestRollbackJobStaysIfTheQuotaMayFit(t *testing.T) {
	r := newRelease(t)
	create := func(resource, name string, spec fields) {
		object := fields{"metadata": fields{"name": name}, "spec": spec}
		check(t, call(http.MethodPost, "/api/v1/namespaces/"+r.namespace+"/"+resource, object, nil))
	}
	selector := fields{"matchExpressions": []fields{{"scopeName": "PriorityClass", "operator": "In", "values": []string{"other"}}}}
	create("resourcequotas", "scoped", fields{"hard": fields{"pods": "0"}, "scopeSelector": selector})
	create("resourcequotas", "large", fields{"hard": fields{"limits.cpu": "1P", "memory": "1Ei", "ephemeral-storage": "1Pi"}})
	create("limitranges", "defaults", fields{"limits": []fields{{"type": "Container", "default": fields{"cpu": "1"}}}})
	r.upgrade("resources.limits.cpu=1,scaleDownJob.resources.limits.memory=256Mi")
	if hooks := r.hooks(); !strings.Contains(hooks, "prepare-rollback") {
		t.Errorf("the hooks are:\n%s", hooks)
	}
}

func TestSwitchToOnDelete(t *testing.T) {
	r := newRelease(t)
	for _, strategy := range []string{"RollingUpdate", "OnDelete", "RollingUpdate"} {
		r.upgrade("updateStrategy.type=" + strategy)
		if got := r.kubectl("get", "statefulset", r.name, "-o", "jsonpath={.spec.updateStrategy.type}"); got != strategy {
			t.Errorf("the strategy is %s, want %s", got, strategy)
		}
	}
}
