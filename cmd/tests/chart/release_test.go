//go:build chart && linux

package chart

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// release is the Helm release "zk" in a namespace that enforces the restricted Pod Security level.
type release struct {
	*kubelet
	chart string
	name  string // of the StatefulSet

	port    string         // name of the container port that the writer uses
	options client.Options // TLS and credentials of the writer

	ensembleID   string
	writes       sync.Mutex
	acknowledged []string
}

func newRelease(t *testing.T) *release {
	t.Parallel()
	needCluster(t)
	namespace := strings.NewReplacer("/", "-", "_", "-").Replace(strings.ToLower(t.Name()))
	labels := fields{"pod-security.kubernetes.io/enforce": "restricted"}
	check(t, call(http.MethodPost, "/api/v1/namespaces", fields{"metadata": fields{"name": namespace, "labels": labels}}, nil))
	k := &kubelet{t: t, namespace: namespace, dir: t.TempDir(), pods: map[string]*runningPod{}}
	return &release{kubelet: k, chart: chart, name: "zk-troupe", port: "client"}
}

// tryUpgrade installs or upgrades the release. Values from earlier calls are kept. Shorter delays keep the tests quick.
func (r *release) tryUpgrade(values string, flags ...string) error {
	if r.chart == chart && !slices.Contains(flags, deployer) {
		values = "scaleDownJob.rbac=true," + values
	}
	if !slices.Contains(flags, "--values") { // the validation is slow, and the values files cover all templates
		flags = append(flags, "--disable-openapi-validation")
	}
	_, err := run(exec.Command("helm", append([]string{"upgrade", "zk", r.chart, "--install", "--reuse-values", "--namespace", r.namespace,
		"--set", "minReadySeconds=0,terminationGracePeriodSeconds=3,preAllocSize=1024", "--set", values}, flags...)...))
	return err
}

func (r *release) upgrade(values string, flags ...string) {
	r.t.Helper()
	r.t.Log("upgrade:", values)
	check(r.t, r.tryUpgrade(values, flags...))
}

// refuses checks that an upgrade fails with a message.
func (r *release) refuses(values, message string) {
	r.t.Helper()
	if err := r.tryUpgrade(values); err == nil || !strings.Contains(err.Error(), message) {
		r.t.Fatalf("%s: got %v, want %q", values, err, message)
	}
}

func (r *release) kubectl(args ...string) string {
	r.t.Helper()
	return mustRun(r.t, "kubectl", append([]string{"--namespace", r.namespace}, args...)...)
}

// connect opens a new session, which has seen no zxid and would therefore also be accepted by a second ensemble.
func (r *release) connect(ctx context.Context, p *runningPod) (*client.Client, error) {
	o := r.options
	o.Servers, o.KeepSession = []string{p.address(r.port)}, true
	return client.Connect(ctx, o)
}

// startWriter creates nodes through all pods in turn, whether or not they are ready, until the test ends.
func (r *release) startWriter() {
	var done sync.WaitGroup
	r.t.Cleanup(done.Wait)
	done.Go(func() {
		tick := time.Tick(250 * time.Millisecond)
		for n := 0; r.t.Context().Err() == nil; n++ {
			if pods := r.members(); len(pods) > 0 {
				r.write(pods[n%len(pods)], fmt.Sprint("write-", n))
			}
			<-tick
		}
	})
}

func (r *release) write(p *runningPod, name string) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 3*time.Second)
	defer cancel()
	c, err := r.connect(ctx, p)
	if err != nil {
		return
	}
	defer c.Abandon()
	if _, err := c.Create(ctx, "/"+name, nil, client.Persistent); err == nil {
		r.writes.Lock()
		defer r.writes.Unlock()
		r.acknowledged = append(r.acknowledged, name)
	}
}

func (r *release) written() []string {
	r.writes.Lock()
	defer r.writes.Unlock()
	return slices.Clone(r.acknowledged)
}

// report is the output of troupe status.
type report struct {
	Leader, Voters int
	InSync         int    `json:"voters_in_step"`
	EnsembleID     string `json:"ensemble_id"`
}

// settle waits until the rollout is complete, the ensemble has the given number of voters in sync, and it acknowledges a new write. It
// then checks that the ensemble is still the same one, and that every member has every acknowledged write.
func (r *release) settle(size int) (status report) {
	r.t.Helper()
	await(r.t, "the rollout", func() error {
		var s statefulSet
		err := call(http.MethodGet, "/apis/apps/v1/namespaces/"+r.namespace+"/statefulsets/"+r.name, nil, &s)
		if n := s.Status; n.ObservedGeneration != s.Metadata.Generation || n.Replicas != size || n.ReadyReplicas != size ||
			n.UpdatedReplicas != size || len(r.members()) != size {
			return errors.Join(fmt.Errorf("the status is %+v", n), err)
		}
		out, err := r.members()[0].exec("status", "--json")
		if json.Unmarshal([]byte(out), &status) != nil || status.Voters != size || status.InSync != size || status.EnsembleID == "" {
			return errors.Join(fmt.Errorf("troupe status reports %+v", status), err)
		}
		return nil
	})
	if r.ensembleID != "" && status.EnsembleID != r.ensembleID {
		r.t.Fatalf("the ensemble id changed from %s to %s", r.ensembleID, status.EnsembleID)
	}
	r.ensembleID = status.EnsembleID
	r.awaitWrite()
	for _, p := range r.members() {
		await(r.t, "the nodes of "+p.Metadata.Name, func() error { return r.checkWrites(p) })
	}
	r.t.Logf("%d members have all writes", size)
	return status
}

// awaitWrite waits until the ensemble acknowledges another write.
func (r *release) awaitWrite() {
	r.t.Helper()
	before := len(r.written())
	await(r.t, "a write", func() error {
		if len(r.written()) == before {
			return fmt.Errorf("there are still %d writes", before)
		}
		return nil
	})
}

// checkWrites fails the test if a member lacks an acknowledged write. It returns an error if the member cannot be read.
func (r *release) checkWrites(p *runningPod) error {
	ctx, cancel := context.WithTimeout(r.t.Context(), 10*time.Second)
	defer cancel()
	written := r.written()
	c, err := r.connect(ctx, p)
	if err != nil {
		return err
	}
	defer c.Abandon()
	if err := c.Sync(ctx, "/"); err != nil {
		return err
	}
	names, err := c.ChildNames(ctx, "/")
	if lost := slices.DeleteFunc(written, func(name string) bool { return slices.Contains(names, name) }); err == nil && len(lost) > 0 {
		r.t.Errorf("%s lacks the acknowledged writes %v", p.Metadata.Name, lost)
	}
	return err
}

// loseVolumes deletes a pod together with its volumes, and waits until they are gone.
func (r *release) loseVolumes(pod string, volumes ...string) {
	r.t.Helper()
	r.t.Log("losing the volumes of", pod)
	var objects []string
	for _, v := range volumes {
		objects = append(objects, "pvc/"+v+"-"+pod)
	}
	r.remove(append(objects, "pod/"+pod)...)
}

// remove deletes pods and volume claims, and waits until their UIDs are gone. The wait in kubectl can hang when the StatefulSet has
// already created a new object with the same name.
func (r *release) remove(objects ...string) {
	r.t.Helper()
	uids := func(objects ...string) []string {
		return strings.Fields(r.kubectl(append([]string{"get", "--no-headers", "-o", "custom-columns=UID:.metadata.uid"}, objects...)...))
	}
	old := uids(objects...)
	r.kubectl(append([]string{"delete", "--wait=false"}, objects...)...)
	await(r.t, "the deletion of "+strings.Join(objects, ", "), func() error {
		if slices.ContainsFunc(uids("pods,pvc"), func(uid string) bool { return slices.Contains(old, uid) }) {
			return errors.New("one of them still exists")
		}
		return nil
	})
}
