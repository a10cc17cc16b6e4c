package command

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

// TestServiceFile checks that systemd accepts the unit, and that the unit does not restart a server with an invalid configuration.
func TestServiceFile(t *testing.T) {
	text, err := os.ReadFile("../../troupe/deploy/troupe.service")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"Restart=on-failure", "RestartPreventExitStatus=2", "StartLimitIntervalSec=0", "RestartSec=1"} {
		if !strings.Contains(string(text), "\n"+line+"\n") {
			t.Errorf("%s is missing", line)
		}
	}
	testinput.Uncached()
	verify, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd-analyze isn't here")
	}
	unit := filepath.Join(t.TempDir(), "troupe.service")
	here := strings.ReplaceAll(string(text), "/usr/local/bin/troupe", os.Args[0])
	if err := os.WriteFile(unit, []byte(here), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(verify, "verify", unit).CombinedOutput(); strings.Contains(string(out), "troupe.service:") {
		t.Errorf("%v: %s", err, out)
	}
}

// manifest holds the fields of one document in kubernetes.yaml that the tests check.
type manifest struct {
	Kind string
	Spec struct {
		Ports []struct {
			TargetPort string `yaml:"targetPort"`
		}
		Template struct {
			Spec struct {
				Containers []struct {
					Args      []string
					Ports     []struct{ Name string }
					Readiness hook `yaml:"readinessProbe"`
					Liveness  hook `yaml:"livenessProbe"`
					Lifecycle struct {
						PreStop hook `yaml:"preStop"`
					}
				}
			}
		}
	}
}

type hook struct {
	HTTPGet struct{ Path, Port string } `yaml:"httpGet"`
}

// TestKubernetes checks that the manifests use declared ports, existing probe routes and valid arguments.
func TestKubernetes(t *testing.T) {
	text, err := os.ReadFile("../../troupe/deploy/kubernetes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	kinds, ports, targets := map[string]int{}, map[string]bool{}, []string{}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var m manifest
		if err := d.Decode(&m); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		kinds[m.Kind]++
		for _, p := range m.Spec.Ports {
			targets = append(targets, p.TargetPort)
		}
		for _, c := range m.Spec.Template.Spec.Containers {
			for _, p := range c.Ports {
				ports[p.Name] = true
			}
			for _, h := range []struct {
				hook
				path string
			}{{c.Readiness, "/readyz"}, {c.Liveness, "/livez"}, {c.Lifecycle.PreStop, "/safe-to-stop?wait=20"}} {
				if h.HTTPGet.Path != h.path {
					t.Errorf("a probe asks %q, want %q", h.HTTPGet.Path, h.path)
				}
				targets = append(targets, h.HTTPGet.Port)
			}
			takesArguments(t, c.Args)
		}
	}
	if kinds["StatefulSet"] != 1 || kinds["Service"] != 2 || kinds["PodDisruptionBudget"] != 1 || kinds["NetworkPolicy"] != 1 {
		t.Errorf("there are %v", kinds)
	}
	for _, target := range targets {
		if !ports[target] {
			t.Errorf("no container has the port %q", target)
		}
	}
}

// takesArguments checks that args is a valid serve command line.
func takesArguments(t *testing.T, args []string) {
	t.Helper()
	cmd, rest, err := plain.NewRoot().Find(args)
	if err == nil {
		err = cmd.ParseFlags(rest)
	}
	if err != nil || cmd.Name() != "serve" {
		t.Errorf("troupe %q: %v", args, err)
	}
}

// TestCompose checks that the Compose files are valid YAML and contain valid command lines.
func TestCompose(t *testing.T) {
	for name, services := range map[string]int{"compose.yaml": 1, "ensemble.yaml": 3} {
		text, err := os.ReadFile("../../troupe/deploy/" + name)
		if err != nil {
			t.Fatal(err)
		}
		var file struct {
			Services map[string]struct {
				Build, Restart string
				Command        []string
				Volumes        []string
			}
			Volumes map[string]any
		}
		if err := yaml.Unmarshal(text, &file); err != nil || len(file.Services) != services || len(file.Volumes) != services {
			t.Errorf("%s: %v, %+v", name, err, file)
		}
		builds := 0
		for service, s := range file.Services {
			if len(s.Command) > 0 {
				takesArguments(t, s.Command)
			}
			if s.Restart != "unless-stopped" {
				t.Errorf("%s: %s has the restart policy %q, want unless-stopped so that it starts after a reboot", name, service, s.Restart)
			}
			if s.Build != "" {
				builds++
			}
		}
		if builds != 1 {
			t.Errorf("%s builds the image %d times, want once", name, builds)
		}
	}
}
