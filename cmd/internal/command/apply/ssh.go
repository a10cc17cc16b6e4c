package apply

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"
)

//go:embed host.sh
var hostScript []byte

// files holds the contents of files by their relative paths.
type files map[string][]byte

func (f files) has(name string) bool {
	_, ok := f[name]
	return ok
}

func (f files) names() []string { return slices.Sorted(maps.Keys(f)) }

// below returns the files in a directory.
func (f files) below(dir string) files {
	inside := files{}
	for name, data := range f {
		if rest, ok := strings.CutPrefix(name, dir+"/"); ok {
			inside[rest] = data
		}
	}
	return inside
}

// lines returns a file with one line for each element.
func lines(list []string) (file []byte) {
	for _, line := range list {
		file = fmt.Appendln(file, line)
	}
	return file
}

// An action is a function of host.sh.
type action string

const (
	actionRead    action = "read"
	actionInspect action = "inspect"
	actionInstall action = "install"
	actionStart   action = "start"
	actionRestart action = "restart"
	actionConfirm action = "confirm"
	actionStop    action = "stop"
)

// remoteCommand is one line without backslashes, so that every login shell passes it on unchanged.
const remoteCommand = `sudo sh -c 'd=$(mktemp -d) && tar -xf - -C "$d" && flock -o /run/troupe-apply.lock sh "$d/host.sh" "$0"; ` +
	`s=$?; rm -rf "$d"; exit $s' `

// resultMark precedes the script's archive, because a login script may print something too.
const resultMark = "troupe apply:\n"

// sshCommand returns a call of ssh. Without the timeout, a lost host would delay the command for minutes.
func sshCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ssh", append([]string{"-o", "ConnectTimeout=30"}, args...)...)
	cmd.WaitDelay = time.Second // a ProxyCommand or a shared connection may keep the pipes open
	return cmd
}

// runScript runs an action on a host, and returns its result.
func runScript(ctx context.Context, host string, a action, input files, timeout time.Duration) (files, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("ssh did not finish within %v", timeout))
	defer cancel()
	archive, err := pack(input)
	if err != nil {
		return nil, err
	}
	var stdout, stderr bytes.Buffer
	cmd := sshCommand(ctx, "-T", "--", host, remoteCommand+string(a))
	cmd.Stdin = archive
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err = cmd.Run()
	_, result, complete := bytes.Cut(stdout.Bytes(), []byte(resultMark))
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return nil, errors.New(cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	case !complete:
		return nil, errors.New("ssh did not run the command: check for a forced command or a restricted shell")
	}
	return unpack(result)
}

// pack returns the archive for a host. The script comes last, so it never runs with a part of its input.
func pack(input files) (io.Reader, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	add := func(name string, data []byte) error {
		err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(data)), ModTime: time.Unix(1, 0)})
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	}
	for _, name := range input.names() {
		if err := add(name, input[name]); err != nil {
			return nil, err
		}
	}
	return &archive, errors.Join(add("host.sh", hostScript), w.Close())
}

func unpack(archive []byte) (files, error) {
	result := files{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if err == io.EOF {
			return result, nil
		}
		if err == nil && header.Typeflag == tar.TypeReg {
			result[path.Clean(header.Name)], err = io.ReadAll(r)
		}
		if err != nil {
			return nil, fmt.Errorf("read the output of ssh: %w", err)
		}
	}
}

// tunnel is a connection through ssh -W.
type tunnel struct {
	net.Conn
	stderr bytes.Buffer // complete once Conn has ended
}

// Read replaces the end of the connection by the error of ssh, if there is one.
func (t *tunnel) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if err == io.EOF && t.stderr.Len() > 0 {
		err = errors.New("ssh -W: " + strings.Join(strings.Fields(t.stderr.String()), " "))
	}
	return n, err
}

// openTunnel returns a connection to an address as a host sees it. Closing the connection ends ssh.
func openTunnel(host, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(context.Background())
	near, far := net.Pipe()
	t := &tunnel{Conn: near}
	cmd := sshCommand(ctx, "-W", address, "--", host)
	cmd.Stdout = far
	cmd.Stderr = &t.stderr
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, err
	}
	go func() {
		_, _ = io.Copy(stdin, far) // it ends when either side closes
		cancel()
	}()
	go func() {
		_ = cmd.Wait() // the reader of the connection reports the failure
		_ = far.Close()
	}()
	return t, nil
}
