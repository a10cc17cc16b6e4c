//go:build chart && linux

package chart

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

const (
	chart = "../../troupe/deploy/chart"
	// scratchVariable is set in the copy of the test process that runs in its own namespaces. It names a temporary directory.
	scratchVariable = "CHARTTEST_SCRATCH"
	apiAddress      = "https://10.77.0.1:6443"
	apiToken        = "for-tests-only"
	// eventTimeout is generous because CI machines may be overloaded.
	eventTimeout = 4 * time.Minute
)

var (
	scratch   = os.Getenv(scratchVariable)
	apiClient *http.Client

	clusterOnce  sync.Once
	clusterReady bool
)

// TestMain runs the tests in new network, mount and PID namespaces. The servers can then use fixed ports, and no process or mount
// outlives the tests.
func TestMain(m *testing.M) {
	if spec := os.Getenv(containerVariable); spec != "" {
		fmt.Fprintln(os.Stderr, "start the container:", enterContainer(spec))
		os.Exit(127)
	}
	if scratch != "" || exec.Command("unshare", "--net", "--mount", "--pid", "--fork", "true").Run() != nil {
		os.Exit(m.Run())
	}
	if err := runInNamespaces(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runInNamespaces() (err error) {
	dir, err := os.MkdirTemp("", "charttest")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	binary := os.Getenv("TROUPE_BINARY")
	if binary == "" {
		binary = filepath.Join(dir, "troupe")
		build := exec.Command("go", "build", "-trimpath", "-o", binary, "../../troupe")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build troupe: %w: %s", err, out)
		}
	}
	c := exec.Command("unshare", append([]string{"--net", "--mount", "--pid", "--kill-child", "--mount-proc"}, os.Args...)...)
	c.Env = append(os.Environ(), scratchVariable+"="+dir, "TROUPE_BINARY="+binary, "KUBECONFIG="+filepath.Join(dir, "kubeconfig"),
		"KUBECACHEDIR="+filepath.Join(dir, "cache"))
	c.Stdout, c.Stderr, c.SysProcAttr = os.Stdout, os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c.Run()
}

func need(t *testing.T, programs ...string) {
	t.Helper()
	testinput.Uncached()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			if program == "helm" { // no test can run without it
				t.Fatal(err)
			}
			t.Skipf("%s is not in PATH", program)
		}
	}
}

// needCluster starts the control plane, which all tests share.
func needCluster(t *testing.T) {
	t.Helper()
	need(t, "helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd", "ip")
	if scratch == "" {
		t.Skip("cannot create namespaces: run the tests as root")
	}
	clusterOnce.Do(func() { startCluster(t); clusterReady = true })
	if !clusterReady {
		t.Fatal("the control plane did not start")
	}
}

func startCluster(t *testing.T) {
	check(t, os.MkdirAll("/run/netns", 0o755))
	check(t, syscall.Mount("tmpfs", "/run/netns", "tmpfs", 0, ""))
	for _, line := range []string{"link set lo up", "link add name pods type bridge", "link set pods address 02:00:00:00:00:01",
		"address add 10.77.0.1/16 dev pods", "link set pods up"} {
		mustRun(t, "ip", strings.Fields(line)...)
	}
	ca := certtest.New(t, "cluster")
	store := writeFile(t, scratch, "server.pem", readFile(t, ca.Store(certtest.Named("kube-apiserver", "10.77.0.1"))))
	apiClient = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}, ForceAttemptHTTP2: true}}
	kubeconfig := writeFile(t, scratch, "kubeconfig", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": [{"name": "test", "cluster": {"server": %q, "certificate-authority": %q}}],
		"users": [{"name": "test", "user": {"token": %q}}], "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}`,
		apiAddress, writeFile(t, scratch, "ca.pem", readFile(t, ca.Trust())), apiToken))

	startDaemon(t, "etcd", "--unsafe-no-fsync", "--data-dir", filepath.Join(scratch, "etcd-data"))
	log := startDaemon(t, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=10.77.0.1", "--authorization-mode=RBAC",
		"--advertise-address=10.77.0.1", "--service-cluster-ip-range=10.78.0.0/16", "--tls-cert-file="+store, "--tls-private-key-file="+store,
		"--service-account-issuer=test", "--service-account-key-file="+store, "--service-account-signing-key-file="+store,
		"--feature-gates=MaxUnavailableStatefulSet=true",
		"--token-auth-file="+writeFile(t, scratch, "tokens", apiToken+",admin,admin,system:masters\n"))
	await(t, "kube-apiserver", func() error {
		if err := call(http.MethodGet, "/readyz", nil, nil); err != nil {
			return fmt.Errorf("%w\n%s", err, tail(log))
		}
		return nil
	})
	startDaemon(t, "kube-controller-manager", "--kubeconfig="+kubeconfig, "--leader-elect=false", "--secure-port=0",
		"--controllers=statefulset,job,garbagecollector,pvc-protection,serviceaccount")
}

// startDaemon starts a process that runs until the tests exit, and returns the path of its log.
func startDaemon(t *testing.T, name string, args ...string) string {
	log, err := os.Create(filepath.Join(scratch, name+".log"))
	check(t, err)
	c := exec.Command(name, args...)
	c.Stdout, c.Stderr = log, log
	check(t, errors.Join(c.Start(), log.Close()))
	return log.Name()
}

// await polls until condition returns nil.
func await(t *testing.T, what string, condition func() error) {
	t.Helper()
	deadline := time.After(eventTimeout)
	for tick := time.Tick(200 * time.Millisecond); ; {
		err := condition()
		if err == nil {
			return
		}
		if t.Failed() {
			t.Fatalf("stopped waiting for %s: %v", what, err)
		}
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("timed out waiting for %s: %v", what, err)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run returns the standard output of a command. An error includes the standard error.
func run(c *exec.Cmd) (string, error) {
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s%s", c, err, out, stderr.String())
	}
	return string(out), err
}

func mustRun(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := run(exec.Command(name, args...))
	check(t, err)
	return out
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// tail returns the last lines of a log.
func tail(path string) string {
	text, _ := os.ReadFile(path) // a missing log has no lines
	lines := strings.Split(string(text), "\n")
	return strings.Join(lines[max(0, len(lines)-30):], "\n")
}
