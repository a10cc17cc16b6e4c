//go:build chart && linux

package charttest

import (
	"fmt"
	"strings"
	"testing"
)

// hooks returns the hooks of the release's current revision.
func (r *release) hooks() string {
	r.t.Helper()
	return mustRun(r.t, "helm", "get", "hooks", "zk", "--namespace", r.namespace)
}

// A deployer that could not create the hooks of a rollback learns that at the installation, and can do without them.
func TestDeployerWithoutRoles(t *testing.T) {
	r := newRelease(t)
	for _, role := range []string{"aggregate-to-edit", "aggregate-to-view"} { // the two parts of the role edit
		r.kubectl("create", "rolebinding", role, "--clusterrole", "system:"+role, "--user", "deployer")
	}
	const deployer = "--kube-as-user=deployer"
	await(t, "the advice to do without a Role", func() error {
		if err := r.tryUpgrade("replicaCount=3", deployer); !strings.Contains(fmt.Sprint(err), "set scaleDownJob.rbac=false") {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	r.kubectl("create", "role", "reader", "--verb=get", "--resource=roles")
	r.kubectl("create", "rolebinding", "reader", "--role", "reader", "--user", "deployer")
	if err := r.tryUpgrade("replicaCount=3", deployer); !strings.Contains(fmt.Sprint(err), "forbidden") {
		t.Fatalf("a deployer that may only read Roles got %v", err)
	}
	r.upgrade("scaleDownJob.rbac=false", deployer)
	if hooks := r.hooks(); strings.Contains(hooks, "kind: Role") || !strings.Contains(hooks, "prepare-rollback") {
		t.Errorf("wrong hooks:\n%s", hooks)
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

func TestSwitchToOnDelete(t *testing.T) {
	r := newRelease(t)
	for _, strategy := range []string{"RollingUpdate", "OnDelete", "RollingUpdate"} {
		r.upgrade("updateStrategy.type=" + strategy)
		if got := r.kubectl("get", "statefulset", r.name, "-o", "jsonpath={.spec.updateStrategy.type}"); got != strategy {
			t.Errorf("the strategy is %s, want %s", got, strategy)
		}
	}
}
