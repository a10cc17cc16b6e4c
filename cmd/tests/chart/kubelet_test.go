//go:build chart && linux

package chart

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// kubelet runs the pods of one Kubernetes namespace. Every new pod gets a new IP address. A hosts file takes the place of DNS.
type kubelet struct {
	t              *testing.T
	namespace, dir string
	crashes        bool // servers are expected to exit, and are not restarted

	mu       sync.Mutex
	pods     map[string]*runningPod // by name
	withheld []string               // names of new pods that are not started, as if no node had capacity
}

type runningPod struct {
	pod
	ip        string
	spec      containerSpec
	terminate context.CancelFunc
}

var podCount atomic.Int32

// path returns the API path of an object in the namespace.
func (k *kubelet) path(elements ...string) string {
	return "/api/v1/namespaces/" + k.namespace + "/" + strings.Join(elements, "/")
}

func (k *kubelet) hostsPath() string { return filepath.Join(k.dir, "hosts") }

// start runs the pods until the test ends.
func (k *kubelet) start() {
	var all sync.WaitGroup
	all.Go(func() {
		for tick := time.Tick(200 * time.Millisecond); k.t.Context().Err() == nil; <-tick {
			var list struct{ Items []pod }
			if err := call(http.MethodGet, k.path("pods"), nil, &list); err != nil {
				k.report(err)
				continue
			}
			k.stopVanished(list.Items)
			for _, p := range list.Items {
				k.reconcile(p, &all)
			}
		}
	})
	k.t.Cleanup(func() {
		all.Wait()
		logs, _ := filepath.Glob(filepath.Join(k.dir, "*.log")) // the pattern is valid
		for _, log := range logs {
			if k.t.Failed() {
				k.t.Logf("%s:\n%s", filepath.Base(log), tail(log))
			}
		}
	})
}

// report fails the test for an error, unless it is caused by an object that has just been deleted or replaced.
func (k *kubelet) report(err error) {
	if err != nil && !errors.Is(err, errNotFound) && !errors.Is(err, errConflict) {
		k.t.Error(err)
	}
}

// stopVanished terminates the pods that were removed without a grace period, as happens when a deletion races with the binding.
func (k *kubelet) stopVanished(listed []pod) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range k.pods {
		if !slices.ContainsFunc(listed, func(p pod) bool { return p.Metadata.UID == r.Metadata.UID }) {
			r.terminate()
		}
	}
}

// reconcile starts a new pod, or starts the termination of a deleted one.
func (k *kubelet) reconcile(p pod, all *sync.WaitGroup) {
	k.mu.Lock()
	defer k.mu.Unlock()
	name := p.Metadata.Name
	switch r := k.pods[name]; {
	case r != nil && r.Metadata.UID == p.Metadata.UID && p.Metadata.DeletionTimestamp != "":
		r.terminate()
	case binaryOf(p.Spec.Containers[0].Image) == "": // the pod stays pending
	case r == nil && p.Metadata.DeletionTimestamp == "" && k.t.Context().Err() == nil && !k.withholds(name):
		n := podCount.Add(1)
		ctx, cancel := context.WithCancel(k.t.Context())
		r = &runningPod{pod: p, ip: fmt.Sprintf("10.77.%d.%d", 1+n/200, 1+n%200), terminate: cancel}
		var err error
		if r.spec, err = k.containerOf(p); err == nil {
			err = k.bind(p)
		}
		if err != nil {
			k.report(err)
			return
		}
		k.pods[name] = r
		k.writeHosts()
		all.Go(func() { k.runPod(ctx, r, n) })
	}
}

// bind assigns a pod to the node. Until then, a deletion takes effect immediately, and another pod can take its name.
func (k *kubelet) bind(p pod) error {
	binding := fields{"metadata": fields{"name": p.Metadata.Name, "uid": p.Metadata.UID}, "target": fields{"name": "node"}}
	return call(http.MethodPost, k.path("pods", p.Metadata.Name, "binding"), binding, nil)
}

// writeHosts publishes the names of the pods and of their headless Service. The caller holds the lock.
func (k *kubelet) writeHosts() {
	text := "127.0.0.1 localhost\n"
	for name, r := range k.pods {
		if service := r.Spec.Subdomain; service != "" {
			domain := service + "." + k.namespace + ".svc.cluster.local"
			text += fmt.Sprintf("%s %s.%s %s %s %s\n", r.ip, name, domain, name, domain, service)
		}
	}
	// The file is mounted in the pods, so it is overwritten in place, with a constant size.
	f, err := os.OpenFile(k.hostsPath(), os.O_WRONLY|os.O_CREATE, 0o644)
	if err == nil {
		_, err = fmt.Fprintf(f, "%-4000s\n", text)
		err = errors.Join(err, f.Close())
	}
	k.report(err)
}

// runPod runs a pod until ctx is done, and then removes it.
func (k *kubelet) runPod(ctx context.Context, r *runningPod, n int32) {
	name, uid := r.Metadata.Name, r.Metadata.UID
	for _, line := range []string{
		"netns add " + uid, fmt.Sprintf("link add name pod%d master pods up type veth peer name eth0 netns %s", n, uid),
		"-n " + uid + " address add " + r.ip + "/16 dev eth0", "-n " + uid + " link set eth0 up", "-n " + uid + " link set lo up",
	} {
		_, err := run(exec.Command("ip", strings.Fields(line)...))
		k.report(err)
	}
	err := k.runContainer(ctx, r)
	switch {
	case r.Spec.RestartPolicy == "Never" && err != nil:
		k.setStatus(r, "Failed", false)
	case r.Spec.RestartPolicy == "Never":
		k.setStatus(r, "Succeeded", false)
	case k.crashes:
		k.setStatus(r, "Running", false)
	case ctx.Err() == nil:
		k.t.Errorf("the server in %s exited: %v", name, err)
	}
	<-ctx.Done()
	_, err = run(exec.Command("ip", "link", "delete", fmt.Sprint("pod", n)))
	k.report(err)
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.pods, name)
	k.writeHosts()
	if k.t.Context().Err() == nil {
		k.report(call(http.MethodDelete, k.path("pods", name), fields{"gracePeriodSeconds": 0, "preconditions": fields{"uid": uid}}, nil))
	}
}

// runContainer runs a pod's process and its probes until the process exits or ctx is done.
func (k *kubelet) runContainer(ctx context.Context, r *runningPod) error {
	log, err := os.OpenFile(filepath.Join(k.dir, r.Metadata.Name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	process := r.spec.command(r.Metadata.UID, r.spec.Args...)
	process.Stdout, process.Stderr = log, log
	if err := errors.Join(process.Start(), log.Close()); err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() { exited <- process.Wait() }()
	c, ready, alive, served := r.Spec.Containers[0], false, time.Now(), time.Time{}
	k.setStatus(r, "Running", ready)
	for tick := time.Tick(300 * time.Millisecond); ; {
		select {
		case err := <-exited:
			return err
		case <-ctx.Done():
			grace, cancel := context.WithTimeout(k.t.Context(), time.Duration(r.Spec.TerminationGracePeriodSeconds)*time.Second)
			_, _ = r.get(grace, c.Lifecycle.PreStop) // the pod stops regardless of the result
			cancel()
			k.setStatus(r, "Running", false)
			signal := syscall.SIGTERM
			if k.t.Context().Err() != nil {
				signal = syscall.SIGKILL
			}
			return errors.Join(process.Process.Signal(signal), <-exited)
		case <-tick:
		}
		if c.ReadinessProbe.HTTPGet.Path == "" {
			continue
		}
		if _, err := r.get(ctx, c.ReadinessProbe); err == nil {
			served = time.Now()
		}
		if ready != c.ReadinessProbe.tolerates(served) {
			ready = !ready
			k.setStatus(r, "Running", ready)
		}
		if _, err := r.get(ctx, c.LivenessProbe); err == nil {
			alive = time.Now()
		} else if !c.LivenessProbe.tolerates(alive) {
			k.t.Errorf("the liveness probe of %s failed: %v", r.Metadata.Name, err)
			alive = time.Now()
		}
	}
}

// tolerates reports whether a probe that last passed at the given time is still below its failure threshold.
func (h handler) tolerates(passed time.Time) bool {
	return time.Since(passed).Seconds() <= float64(h.PeriodSeconds*h.FailureThreshold)
}

func (k *kubelet) setStatus(r *runningPod, phase string, ready bool) {
	condition := fields{"type": "Ready", "status": "False", "lastTransitionTime": time.Now().UTC()}
	if ready {
		condition["status"] = "True"
	}
	status := fields{"phase": phase, "conditions": []fields{condition}}
	k.report(call(http.MethodPatch, k.path("pods", r.Metadata.Name, "status"), fields{"status": status}, nil))
}

// address returns the address of a named container port.
func (r *runningPod) address(port string) string {
	for _, p := range r.Spec.Containers[0].Ports {
		if p.Name == port {
			return fmt.Sprintf("%s:%d", r.ip, p.ContainerPort)
		}
	}
	return r.ip + ":" + port
}

// get runs an HTTP probe or hook, and returns the body of the response.
func (r *runningPod) get(ctx context.Context, h handler) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.address(h.HTTPGet.Port)+h.HTTPGet.Path, nil)
	if err != nil {
		return "", err
	}
	request.URL.User = h.user
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close() //nolint:errcheck // the body is only read
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", h.HTTPGet.Path, response.Status, text)
	}
	return string(text), err
}

// members returns the pods of the StatefulSet that are running, ordered by name.
func (k *kubelet) members() (list []*runningPod) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(k.pods)) {
		if k.pods[name].Spec.Subdomain != "" {
			list = append(list, k.pods[name])
		}
	}
	return list
}

// withhold keeps new pods with these names from starting, and lets all others start.
func (k *kubelet) withhold(names ...string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.withheld = names
}

// withholds reports whether a pod, or its Job, is withheld. The caller holds the lock.
func (k *kubelet) withholds(name string) bool {
	return slices.ContainsFunc(k.withheld, func(prefix string) bool { return strings.HasPrefix(name+"-", prefix+"-") })
}

// exec runs troupe in the pod, as kubectl exec does.
func (r *runningPod) exec(args ...string) (string, error) {
	return run(r.spec.command(r.Metadata.UID, args...))
}
