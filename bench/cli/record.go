//go:build unix

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/bench/internal/replay"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const (
	recordStatusInterval = 200 * time.Millisecond
	// progressLogInterval separates the progress lines of record and replay when standard error is not a terminal.
	progressLogInterval = 10 * time.Second
	// recordWarningInterval separates the warnings about a problem that continues.
	recordWarningInterval = 30 * time.Second
	// pipeExitTimeout is the time for the reader of a pipe to exit from the signal that also stopped the recorder.
	pipeExitTimeout = 500 * time.Millisecond
)

type recordFlags struct {
	servers, listen string
	context         string
	force, quiet    bool
}

func recordCommand() *cobra.Command {
	f := &recordFlags{}
	c := &cobra.Command{
		Use: "record FILE", Short: "Record the traffic of real clients, without data or credentials", Args: cobra.ExactArgs(1),
		Long: `Run a proxy that forwards clients to the servers and records their requests in FILE,
for "troupe bench replay". Point the clients at the --listen address. Ctrl-C ends the
recording and closes their connections. The file keeps paths, sizes, times and results,
but no node data, credentials or ACL identities. TLS connections are forwarded without
being recorded. A FILE that ends in .gz is compressed. See "troupe help replay".`,
		Example: "  troupe bench record traffic.jsonl.gz --servers zk1,zk2,zk3 --listen 127.0.0.1:2182",
		RunE:    func(c *cobra.Command, args []string) error { return f.run(c, args[0]) },
	}
	set := c.Flags()
	set.StringVarP(&f.servers, "servers", "s", "127.0.0.1:2181", "comma-separated host[:port] of the servers to forward to")
	acceptServerFlag(set)
	set.StringVar(&f.context, "context", "", "forward to the servers of the context `NAME` (see troupe context)")
	set.StringVar(&f.listen, "listen", "127.0.0.1:2182", "address for the clients; a port alone means loopback, 0.0.0.0:PORT all interfaces")
	set.BoolVar(&f.force, "force", false, "replace FILE if it exists")
	set.BoolVarP(&f.quiet, "quiet", "q", false, "do not show progress")
	return c
}

// serversOf returns the servers of a context. The proxy needs none of its other settings, because the clients log in themselves.
func serversOf(name string) (string, error) {
	file, err := connect.Add(pflag.NewFlagSet("", pflag.ContinueOnError), nil).File()
	if err != nil {
		return "", err
	}
	p, err := file.Find(name)
	if err != nil {
		return "", err
	}
	for _, s := range p.Settings {
		if s.Key == "server" {
			return s.Value, nil
		}
	}
	return "", fmt.Errorf("the context %s has no server", name)
}

func (f *recordFlags) run(c *cobra.Command, name string) error {
	if err := requireTarget(c, f.servers); err != nil {
		return err
	}
	if f.context != "" && !c.Flags().Changed("servers") {
		var err error
		if f.servers, err = serversOf(f.context); err != nil {
			return wrongUse(fmt.Errorf("--context: %w", err))
		}
	}
	servers, chroot, err := client.ParseServers(f.servers)
	if err != nil {
		return wrongUse(fmt.Errorf("invalid --servers: %w", err))
	}
	if chroot != "" {
		return wrongUse(fmt.Errorf("--servers has the chroot %s, but the proxy does not change paths; give the chroot to the clients", chroot))
	}
	listener, err := listenForClients(f.listen, servers)
	if err != nil {
		return err
	}
	defer func() { _ = listener.Close() }()
	out, closeFile, err := createRecording(c, name, f.force)
	if err != nil {
		return err
	}
	ctx, stop := interruptible(c)
	defer stop()
	newProxy := replay.NewProxy
	if strings.HasSuffix(strings.ToLower(name), ".gz") {
		newProxy = replay.NewCompressedProxy
	}
	proxy, err := newProxy(servers, out)
	if err != nil {
		return errors.Join(err, closeFile())
	}
	stderr := c.ErrOrStderr()
	_, _ = fmt.Fprintf(stderr, "recording to %s: connect clients to %s, which forwards to %s; Ctrl-C stops\n",
		name, listener.Addr(), strings.Join(servers, ","))
	done := make(chan struct{})
	go func() {
		defer close(done)
		proxy.Serve(ctx, listener)
	}()
	s := followRecording(ctx, proxy, done, stderr, progressOf(c, f.quiet))
	pipe, piped := asPipe(out)
	if piped && s.WriteErr == nil && readerExits(pipe) {
		s.WriteErr = syscall.EPIPE
	}
	switch err := errors.Join(s.WriteErr, closeFile()); {
	case errors.Is(err, syscall.EPIPE):
		return fmt.Errorf("the recording is incomplete: %w; the program that read it has exited, and may have lost all entries; "+
			"record to a file, which is compressed if its name ends in .gz%s", err, unservedClients(s))
	case err != nil:
		return fmt.Errorf("the recording %s is incomplete: %w; the part that was written can be replayed%s", name, err, unservedClients(s))
	case piped:
		_, _ = fmt.Fprintf(stderr, "sent %s to the pipe; its reader must still save them%s\n", recordStatus(s), unservedClients(s))
	default:
		_, _ = fmt.Fprintf(stderr, "recorded %s in %s%s\n", recordStatus(s), name, unservedClients(s))
	}
	return nil
}

func asPipe(w io.Writer) (*os.File, bool) {
	file, ok := w.(*os.File)
	if !ok {
		return nil, false
	}
	info, err := file.Stat()
	return file, err == nil && info.Mode()&fs.ModeNamedPipe != 0
}

// readerExits reports whether the reader closes a pipe without waiting for its end. Ctrl-C reaches all programs of a pipeline, so the
// last write can succeed although the reader is about to discard its buffers.
func readerExits(pipe *os.File) bool {
	for {
		fds := []unix.PollFd{{Fd: int32(pipe.Fd()), Events: unix.POLLHUP}}
		if _, err := unix.Poll(fds, int(pipeExitTimeout.Milliseconds())); !errors.Is(err, unix.EINTR) {
			return fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
		}
	}
}

func progressOf(c *cobra.Command, quiet bool) *screen.Progress {
	if quiet {
		return screen.NewProgress(nil)
	}
	return screen.ProgressFor(c.ErrOrStderr(), progressLogInterval)
}

func listenForClients(address string, servers []string) (net.Listener, error) {
	if port := strings.TrimPrefix(address, ":"); !strings.Contains(port, ":") && strings.Trim(port, "0123456789") == "" {
		address = "127.0.0.1:" + port
	}
	own, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, wrongUse(fmt.Errorf("invalid --listen: %w; use PORT or HOST:PORT", err))
	}
	for _, server := range servers {
		to, err := net.ResolveTCPAddr("tcp", server)
		if err == nil && to.Port == own.Port && (to.IP.Equal(own.IP) || own.IP.IsUnspecified() && to.IP.IsLoopback()) {
			return nil, wrongUse(fmt.Errorf("the server %s is the proxy's own address; choose another port with --listen", server))
		}
	}
	listener, err := net.ListenTCP("tcp", own)
	if err != nil {
		return nil, fmt.Errorf("start the proxy: %w; choose another address with --listen", err)
	}
	return listener, nil
}

// createRecording opens the output. Unlike other output files, a recording has its name from the start, so that it survives a kill.
func createRecording(c *cobra.Command, name string, force bool) (out io.Writer, closeFile func() error, err error) {
	if userfile.IsStdout(name) {
		return c.OutOrStdout(), func() error { return nil }, nil
	}
	mode, stream := os.O_WRONLY|os.O_CREATE|os.O_EXCL, userfile.IsStream(name)
	if stream {
		mode = os.O_WRONLY
	} else if info, err := os.Lstat(name); err == nil && !info.IsDir() && (force || info.Size() == 0) {
		// A new file gets private permissions, whatever those of the old one were.
		if err := os.Remove(name); err != nil {
			return nil, nil, fmt.Errorf("replace the recording: %w", err)
		}
	}
	file, err := os.OpenFile(name, mode, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, nil, fmt.Errorf("%s already exists; specify another name, or replace the file with --force", name)
	case err != nil:
		return nil, nil, fmt.Errorf("create the recording: %w", err)
	case stream:
		return file, file.Close, nil
	}
	return file, func() error { return errors.Join(file.Sync(), file.Close()) }, nil
}

func recordStatus(s replay.ProxyStatus) string {
	str := fmt.Sprintf("%s of %s (%s)", text.Plural(s.Requests, "request"), text.Plural(s.Sessions, "connection"),
		text.FormatSize(s.Bytes))
	if s.Dropped > 0 {
		str += fmt.Sprintf(", %s dropped", text.Plural(s.Dropped, "entry"))
	}
	if s.TLS > 0 {
		str += fmt.Sprintf(", %d TLS connections not recorded", s.TLS)
	}
	return str
}

// unservedClients returns the end of a status line, which is empty if a server has served every client.
func unservedClients(s replay.ProxyStatus) (str string) {
	add := func(f replay.ProxyFailures, what string) {
		if f.Count > 0 {
			str += fmt.Sprintf("; %s %s", text.Plural(f.Count, "connection"), what)
		}
	}
	add(s.Refused, "refused by the server (check maxClientCnxns)")
	add(s.Unreachable, "closed because no server was reachable")
	add(s.Unanswered, "not answered in time")
	return str
}

// followRecording shows progress and warnings until done is closed, and returns the final status. A warning is repeated only if more
// clients are affected, and at most once per recordWarningInterval.
func followRecording(ctx context.Context, proxy *replay.Proxy, done <-chan struct{}, stderr io.Writer, progress *screen.Progress,
) replay.ProxyStatus {
	defer progress.Done()
	ticker := time.NewTicker(recordStatusInterval)
	defer ticker.Stop()
	warned := map[string]bool{}
	warn := func(applies bool, format string, args ...any) {
		if applies && !warned[format] {
			warned[format] = true
			progress.Done()
			_, _ = fmt.Fprintf(stderr, "warning: "+format+"\n", args...)
		}
	}
	counts, times := map[string]int64{}, map[string]time.Time{}
	repeat := func(f replay.ProxyFailures, format string) {
		if f.Count > counts[format] && time.Since(times[format]) >= recordWarningInterval {
			counts[format], times[format], warned[format] = f.Count, time.Now(), false
			warn(true, format, f.Count, f.Last)
		}
	}
	running := time.Now()
	for stopped := false; ; {
		select {
		case <-done:
			stopped = true
		case <-ticker.C:
		}
		s := proxy.Status()
		warn(s.WriteErr != nil, "recording has stopped, but traffic is still forwarded: %v", s.WriteErr)
		warn(s.WriteErr == nil && s.Dropped > 0, "the file is too slow, so entries are being dropped; traffic is still forwarded")
		if ctx.Err() == nil {
			running = time.Now()
		}
		warn(!stopped && time.Since(running) > 2*time.Second, "waiting for the output to accept the last entries; a second Ctrl-C discards them")
		warn(s.TLS > 0, "a client uses TLS; its traffic is forwarded, but cannot be recorded")
		warn(s.Undecoded > 0, "a connection has a frame that cannot be decoded; the rest of its traffic is forwarded, but not recorded")
		repeat(s.Refused, "the server refused a client (%d so far): %v; it may not be serving, or has reached maxClientCnxns "+
			"(60 by default), which all clients of the proxy share; to lift the limit, "+wire.ConnLimitRemedy)
		repeat(s.Unreachable, "a client was disconnected because no server is reachable (%d so far): %v; check --servers")
		repeat(s.Diverted, "a server is unreachable, so a client was forwarded to another one (%d so far): %v")
		repeat(s.Unanswered, "the server does not answer a new client (%d so far): %v")
		repeat(s.Unaccepted, "the proxy cannot accept a client (%d attempts so far): %v")
		if stopped {
			return s
		}
		progress.Show("recorded %s; %s open%s", recordStatus(s), text.Plural(s.Connections, "connection"), unservedClients(s))
	}
}
