//go:build chart && linux

package chart

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// containerVariable holds a containerSpec as JSON. It makes the test binary act as the container runtime.
const containerVariable = "CHARTTEST_CONTAINER"

const imageBinary = "/usr/local/bin/troupe"

// containerSpec describes the process of a container.
type containerSpec struct {
	Root, Hostname    string
	Mounts            []bindMount
	ReadOnlyRoot      bool
	UID, GID, FSGroup int
	Args, Env         []string
}

type bindMount struct {
	Source, Target string
	ReadOnly       bool
}

// command returns a command that runs troupe in the container. The network namespace has the name of the pod's UID.
func (s containerSpec) command(uid string, args ...string) *exec.Cmd {
	s.Args = args
	text, _ := json.Marshal(s) // strings and numbers are always valid
	c := exec.Command("ip", "netns", "exec", uid, os.Args[0])
	c.Env = append(os.Environ(), containerVariable+"="+string(text))
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUTS | syscall.CLONE_NEWNS}
	return c
}

// enterContainer replaces this process with the container's process. It returns only if that fails.
func enterContainer(text string) error {
	runtime.LockOSThread() // no_new_privs applies to one thread
	var s containerSpec
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return err
	}
	const readOnly = unix.MS_BIND | unix.MS_REMOUNT | unix.MS_RDONLY
	err := unix.Mount(s.Root, s.Root, "", unix.MS_BIND, "")
	for _, m := range s.Mounts {
		target := filepath.Join(s.Root, m.Target)
		err = errors.Join(err, createMountPoint(m.Source, target), unix.Mount(m.Source, target, "", unix.MS_BIND, ""))
		if m.ReadOnly {
			err = errors.Join(err, unix.Mount("", target, "", readOnly, ""))
		}
	}
	if s.ReadOnlyRoot {
		err = errors.Join(err, unix.Mount("", s.Root, "", readOnly, ""))
	}
	err = errors.Join(err, unix.Sethostname([]byte(s.Hostname)), unix.Chroot(s.Root), unix.Chdir("/"),
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), syscall.Setgroups([]int{s.FSGroup}), syscall.Setgid(s.GID), syscall.Setuid(s.UID))
	if err != nil {
		return err
	}
	return syscall.Exec(imageBinary, append([]string{"troupe"}, s.Args...), s.Env)
}

func createMountPoint(source, target string) error {
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return os.MkdirAll(target, 0o755)
	}
	return errors.Join(os.MkdirAll(filepath.Dir(target), 0o755), os.WriteFile(target, nil, 0o600))
}

// containerOf prepares the files and the environment of a pod's first container.
func (k *kubelet) containerOf(p pod) (s containerSpec, err error) {
	c, dir := p.Spec.Containers[0], filepath.Join(k.dir, p.Metadata.UID)
	s = containerSpec{
		Root: filepath.Join(dir, "root"), Hostname: cmp.Or(p.Spec.Hostname, p.Metadata.Name),
		ReadOnlyRoot: c.SecurityContext.ReadOnlyRootFilesystem, FSGroup: p.Spec.SecurityContext.FSGroup,
		UID: cmp.Or(c.SecurityContext.RunAsUser, p.Spec.SecurityContext.RunAsUser),
		GID: cmp.Or(c.SecurityContext.RunAsGroup, p.Spec.SecurityContext.RunAsGroup),
		Mounts: []bindMount{
			{binaryOf(c.Image), imageBinary, true}, {k.hostsPath(), "/etc/hosts", true}, {"/proc", "/proc", false}, {"/dev", "/dev", false},
		},
	}
	if s.Env, err = unpackImage(s.Root); err != nil {
		return s, err
	}
	s.Env = append(s.Env, "KUBERNETES_SERVICE_HOST=10.77.0.1", "KUBERNETES_SERVICE_PORT=6443")
	for _, v := range c.Env {
		value := expand(v.Value, s.Env)
		if v.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			value = p.Metadata.Name
		} else if ref := v.ValueFrom.SecretKeyRef; ref.Name != "" {
			data, err := k.secret(ref.Name)
			if value = data[ref.Key]; value == "" {
				return s, errors.Join(err, fmt.Errorf("the Secret %s lacks the key %s", ref.Name, ref.Key))
			}
		}
		s.Env = append(s.Env, v.Name+"="+value)
	}
	for _, arg := range c.Args {
		s.Args = append(s.Args, expand(arg, s.Env))
	}
	for _, m := range c.VolumeMounts {
		v := p.Spec.Volumes[slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == m.Name })]
		source, err := k.volumeDir(p, v, filepath.Join(dir, v.Name))
		if err != nil {
			return s, err
		}
		s.Mounts = append(s.Mounts, bindMount{source, m.MountPath, m.ReadOnly})
	}
	return s, nil
}

// binaryOf returns the binary in an image, or "" if the image cannot be pulled.
func binaryOf(image string) string {
	switch image {
	case "troupe:missing":
		return ""
	case "troupe:released":
		return os.Getenv("RELEASED_BINARY")
	}
	return os.Getenv("TROUPE_BINARY")
}

// unpackImage creates the directories of the image that the Dockerfile builds, and returns the image's environment.
func unpackImage(root string) (env []string, err error) {
	text, err := os.ReadFile("../../../Dockerfile")
	for _, match := range regexp.MustCompile(`/out(/\S+)`).FindAllStringSubmatch(string(text), -1) {
		if match[1] != imageBinary {
			err = errors.Join(err, os.MkdirAll(root+match[1], 0o755), os.Chmod(root+match[1], os.ModeSticky|0o777))
		}
	}
	for _, match := range regexp.MustCompile(`(TROUPE_\w+)="(.*)"`).FindAllStringSubmatch(string(text), -1) {
		env = append(env, match[1]+"="+match[2])
	}
	return env, err
}

// expand replaces references of the form $(NAME).
func expand(text string, env []string) string {
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}

// volumeDir returns the directory of a volume. Volumes that belong to the pod are created in dir.
func (k *kubelet) volumeDir(p pod, v volume, dir string) (_ string, err error) {
	var o object
	switch {
	case v.PersistentVolumeClaim.ClaimName != "":
		dir, err = k.claimDir(v.PersistentVolumeClaim.ClaimName)
	case v.ConfigMap.Name != "":
		err = call(http.MethodGet, k.path("configmaps", v.ConfigMap.Name), nil, &o)
	case v.Projected != nil:
		o.Data, err = k.accountFiles(p.Spec.ServiceAccountName)
	case v.Secret.SecretName != "":
		o.Data, err = k.secret(v.Secret.SecretName)
	}
	if err != nil {
		return "", err
	}
	err = errors.Join(os.MkdirAll(dir, 0o755), os.Chown(dir, 0, p.Spec.SecurityContext.FSGroup), os.Chmod(dir, os.ModeSetgid|0o770))
	for name, text := range o.Data {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir, err
}

// accountFiles returns the files with which a pod authenticates to the API server.
func (k *kubelet) accountFiles(account string) (map[string]string, error) {
	var request struct{ Status struct{ Token string } }
	ca, err := os.ReadFile(filepath.Join(scratch, "ca.pem"))
	err = errors.Join(err, call(http.MethodPost, k.path("serviceaccounts", account, "token"), fields{"spec": fields{}}, &request))
	return map[string]string{"token": request.Status.Token, "namespace": k.namespace, "ca.crt": string(ca)}, err
}

// claimDir returns the directory of a PersistentVolumeClaim. A new claim with the same name gets a new directory.
func (k *kubelet) claimDir(name string) (string, error) {
	var claim object
	if err := call(http.MethodGet, k.path("persistentvolumeclaims", name), nil, &claim); err != nil {
		return "", err
	}
	dir := filepath.Join(k.dir, claim.Metadata.UID)
	return dir, os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700)
}

// secret returns the decoded data of a Secret.
func (k *kubelet) secret(name string) (map[string]string, error) {
	var o object
	err := call(http.MethodGet, k.path("secrets", name), nil, &o)
	for key, value := range o.Data {
		text, invalid := base64.StdEncoding.DecodeString(value)
		o.Data[key], err = string(text), errors.Join(err, invalid)
	}
	return o.Data, err
}
