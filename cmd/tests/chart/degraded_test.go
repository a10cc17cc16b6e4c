//go:build chart && linux

package chart

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// runningRelease returns an ensemble of three that has acknowledged writes.
func runningRelease(t *testing.T) *release {
	r := newRelease(t)
	r.start()
	r.startWriter()
	r.upgrade("replicaCount=3")
	r.settle(3)
	return r
}

func (r *release) rollBack(revision string, flags ...string) error {
	_, err := run(exec.Command("helm", append([]string{"rollback", "zk", revision, "--namespace", r.namespace}, flags...)...))
	return err
}

// follow runs the kubectl delete command with which a message ends.
func (r *release) follow(message string) {
	r.t.Helper()
	_, arguments, _ := strings.Cut(message, "kubectl delete")
	r.kubectl(append([]string{"delete", "--wait=false"}, strings.Fields(arguments)...)...)
}

// awaitPods waits until the controller has seen the current template, and reports these numbers of pods.
func (r *release) awaitPods(ready, updated int) {
	r.t.Helper()
	await(r.t, "the pods", func() error {
		var s statefulSet
		err := call(http.MethodGet, "/apis/apps/v1/namespaces/"+r.namespace+"/statefulsets/"+r.name, nil, &s)
		n := s.Status
		if err == nil && (n.ObservedGeneration != s.Metadata.Generation || n.ReadyReplicas != ready || n.UpdatedReplicas != updated) {
			return fmt.Errorf("the status is %+v", n)
		}
		return err
	})
}

// stopPod leaves one of three pods pending, and waits until the other two serve.
func (r *release) stopPod(name string) {
	r.t.Helper()
	r.withhold(name)
	r.remove("pod/" + name)
	r.awaitWrite()
	r.awaitPods(2, 3)
}

func TestOnePodDown(t *testing.T) {
	r := newRelease(t)
	r.upgrade("scaleDownJob.rbac=false")
	r.upgrade("scaleDownJob.rbac=true")
	r.upgrade("maxClientCnxns=70")
	r.start()
	r.startWriter()
	r.settle(3)
	r.stopPod("zk-troupe-0")
	serving := r.members()

	r.refuses("maxClientCnxns=80", "not ready: zk-troupe-0")
	r.refuses("replicaCount=5", "not ready: zk-troupe-0")
	for _, revision := range []string{"1", "2"} {
		if r.rollBack(revision) == nil {
			t.Fatalf("the rollback to revision %s was accepted", revision)
		}
	}
	if bindings := r.kubectl("get", "rolebindings", "-o", "name"); bindings != "" {
		t.Errorf("the refused rollback left %s", bindings)
	}
	logs, err := filepath.Glob(filepath.Join(r.dir, "*-rollback-*.log"))
	if len(logs) < 2 || slices.ContainsFunc(logs, func(log string) bool { return !strings.Contains(tail(log), "not ready: zk-troupe-0") }) {
		t.Fatalf("the logs %v do not name the pod: %v", logs, err)
	}
	r.follow(tail(logs[0]))
	r.upgrade("service.annotations.restarts=none")
	check(t, r.rollBack("3"))

	// This is the procedure for a pod that needs the upgrade.
	r.upgrade("maxClientCnxns=80,updateStrategy.type=OnDelete")
	r.awaitPods(2, 0)
	r.refuses("updateStrategy.type=RollingUpdate", "not ready: zk-troupe-0")
	r.remove("pod/zk-troupe-0")
	r.withhold()
	r.awaitPods(3, 1)
	if !slices.Equal(r.members()[1:], serving) {
		t.Fatal("a pod that the quorum needed was restarted")
	}
	r.upgrade("updateStrategy.type=RollingUpdate")
	r.settle(3)
}

func TestOnePodDownAfterOtherChanges(t *testing.T) {
	r := newRelease(t)
	r.upgrade("replicaCount=3")
	r.kubectl("set", "image", "statefulset/"+r.name, "troupe=troupe:edited")
	r.start()
	r.startWriter()
	r.settle(3)
	r.stopPod("zk-troupe-0")
	r.refusesRollback("1", "would stop all writes")

	// Two of four pods are a quorum, because the fourth has never joined.
	r.withhold("zk-troupe-0", "zk-troupe-3")
	r.kubectl("scale", "statefulset", r.name, "--replicas=4")
	r.refuses("replicaCount=4", "not ready: zk-troupe-0")
}

func TestStuckRollout(t *testing.T) {
	r := runningRelease(t)
	serving := r.members()[:2]
	r.upgrade("image.tag=missing")
	r.awaitPods(2, 1)
	check(t, r.rollBack("1"))
	r.settle(3)

	r.upgrade("image.tag=missing,replicaCount=5")
	r.awaitPods(3, 2)
	r.upgrade("image.tag=,replicaCount=3")
	r.settle(3)
	if !slices.Equal(r.members()[:2], serving) {
		t.Fatal("a pod with the right template was restarted")
	}

	r.stopPod("zk-troupe-2")
	r.upgrade("replicaCount=1")
	r.settle(1)
}

func TestNoMemberRuns(t *testing.T) {
	r := runningRelease(t)
	breakAll := func() {
		r.kubectl("delete", "statefulset", r.name, "--cascade=foreground")
		r.upgrade("image.tag=missing")
		r.awaitPods(0, 3)
	}
	breakAll()
	check(t, r.rollBack("1", "--wait")) // as an automatic rollback does
	r.settle(3)

	breakAll()
	r.upgrade("image.tag=repaired")
	r.awaitPods(0, 1)
	r.follow(mustRun(t, "helm", "get", "notes", "zk", "--namespace", r.namespace))
	r.settle(3)
}

func TestUpgradeFromReleasedChart(t *testing.T) {
	if os.Getenv("RELEASED_CHART") == "" || os.Getenv("RELEASED_BINARY") == "" {
		t.Skip("RELEASED_CHART or RELEASED_BINARY is not set")
	}
	r := newRelease(t)
	r.chart = os.Getenv("RELEASED_CHART")
	r.start()
	r.startWriter()
	r.upgrade("image.tag=released")
	r.settle(3)
	r.chart = chart
	r.stopPod("zk-troupe-1")
	r.refuses("image.tag=", "not ready: zk-troupe-1")
	r.withhold()
	r.settle(3)
	r.upgrade("image.tag=")
	r.settle(3)
	check(t, r.rollBack("1"))
	r.settle(3)
}
