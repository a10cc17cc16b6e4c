//go:build full && linux

package compat

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const thisBuild = "current"

// session runs scripts with one binary in one place: "offline", "standalone" or "ensemble".
type session struct {
	t                   *testing.T
	version, place, dir string
	env                 map[string]string
	ensemble            *servertest.Ensemble // nil in the place "offline"
}

// result is the outcome of a probe.
type result struct {
	ok             bool
	output, stderr string
	facts          facts
}

// observe runs all scripts with a binary.
func observe(t *testing.T, version, binary string) observations {
	seen := observations{}
	for _, place := range []string{"offline", "standalone", "ensemble"} {
		finished := false
		t.Run(version+"/"+place, func(t *testing.T) {
			s := &session{t: t, version: version, place: place, dir: t.TempDir()}
			s.start(binary)
			s.play(s.probes(), seen)
			finished = true
		})
		if !finished {
			t.Fatalf("cannot compare the binaries, because %s/%s did not finish", version, place)
		}
	}
	return seen
}

func (s *session) probes() []probe {
	if s.ensemble != nil {
		return readScripts(s.t, serverScripts...)
	}
	probes := readScripts(s.t, "offline")
	for _, name := range append(commandNames(s.t), "troupe") {
		probes = append(probes, probe{text: name + " --help"})
	}
	return probes
}

// start starts the servers of the place, and defines the variables of the scripts. Commands and requests go to the first member.
func (s *session) start(binary string) {
	must(s.t, os.Symlink(binary, filepath.Join(s.dir, "troupe")))
	ports := servertest.FreePorts(s.t, 2)
	unused, plaintext := strconv.Itoa(ports[0]), strconv.Itoa(ports[1])
	s.env = map[string]string{
		"PATH": s.dir + ":" + os.Getenv("PATH"), "HOME": s.dir, "FREE_PORT": unused, "TROUPE_SERVER": "127.0.0.1:" + unused,
	}
	if s.place == "offline" {
		return
	}
	// The webhook rejects one node, so that there is a batch to skip.
	webhook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if batch, err := io.ReadAll(r.Body); err != nil || strings.Contains(string(batch), "/hooked/poison") {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	s.t.Cleanup(webhook.Close)
	o := servertest.Options{Program: servertest.TroupeAt(binary), Keys: servertest.Keys(
		"4lw.commands.whitelist=*", "keeper.compatible=true", "console.write=true", "admin.rateLimiterIntervalInMS=1",
		"stages=feed,webhook", "stage.webhook.path=/hooked", "stage.webhook.url="+webhook.URL,
		"stage.webhook.secret=whsec_"+strings.Repeat("test", 8),
	)}
	if s.place == "ensemble" {
		o.Voters, o.Profile, o.InitFlags = 3, servertest.Production, []string{"--plaintext-clients", "--plaintext-port", plaintext}
		o.Keys["failover.leaderTimeout"] = "9000" // load must not change the leader
	} else {
		o.Keys["backup.dir"] = filepath.Join(s.dir, "backups")
	}
	s.ensemble = servertest.Start(s.t, o)
	first := s.ensemble.Members[0]
	maps.Copy(s.env, servertest.Keys(s.ensemble.Env()...))
	s.env["TROUPE_SERVER"], s.env["PLAINTEXT"] = first.Address(), first.Address()
	s.env["CONFIG"], s.env["DATA"] = first.ConfigFile(), first.DataDir()
	if s.place == "ensemble" {
		s.env["PLAINTEXT"] = net.JoinHostPort(first.IP(), plaintext)
		servertest.Eventually(s.t, "the first member leads", func() bool {
			return first.Mode() == "leader" || s.run(probe{text: "troupe cli move-leader 1"}).ok
		})
	}
	s.connect(first)
}

// connect opens sessions that queue for /lock and watch it. In the ensemble, all but the second use TLS.
func (s *session) connect(m *servertest.Member) {
	plain := servertest.Connect(s.t, s.env["PLAINTEXT"], func(o *client.Options) { o.SASL = s.ensemble.SASL() })
	ctx := servertest.Context(s.t)
	_, stat, err := plain.CreateStat(ctx, "/lock", []byte("queue"), client.CreateOptions{})
	must(s.t, err)
	s.env["LOCK_ZXID"] = stat.Czxid.String()
	for i, c := range []*client.Client{m.Connect(), plain, m.Connect(), m.Connect()} {
		_, err = c.Create(ctx, "/lock/lock-", []byte("holder"), client.EphemeralSequential)
		must(s.t, err)
		_, _, err = c.GetW(ctx, "/lock")
		must(s.t, err)
		id, _ := c.Session()
		s.env[fmt.Sprint("SESSION", i+1)] = id.String()
	}
}

func (s *session) play(probes []probe, seen observations) {
	var record strings.Builder
	if *recordFlag != "" {
		defer func() {
			must(s.t, os.WriteFile(filepath.Join(*recordFlag, s.version+"-"+s.place+".txt"), []byte(record.String()), 0o600))
		}()
	}
	for _, p := range probes {
		if cmp.Or(p.only, s.place) != s.place {
			continue
		}
		var r result
		check := func() error {
			r = s.run(p)
			if r.ok == p.fails {
				return fmt.Errorf("unexpected result of %s:\n%.1000s%.1000s", p.text, r.output, r.stderr)
			}
			return nil
		}
		if p.await {
			servertest.Await(s.t, p.text, check)
		} else if err := check(); err != nil && (p.setup || s.version == thisBuild) {
			s.t.Error(err)
		}
		fmt.Fprintf(&record, "$ %s\n%.8000s%s\n=> %s\n", p.text, r.output, r.stderr, strings.Join(slices.Sorted(maps.Keys(r.facts)), "\n=> "))
		if p.setup {
			continue
		}
		name := s.place + ": " + p.text
		if seen[name] != nil {
			s.t.Fatalf("the probe occurs twice; distinguish it with a comment: %s", name)
		}
		seen[name] = r.facts
	}
}

func (s *session) run(p probe) (r result) {
	text, _, _ := strings.Cut(p.text, " # ")
	verb, rest, _ := strings.Cut(os.Expand(text, func(name string) string { return s.env[name] }), " ")
	switch verb {
	case "files":
		found := factsOfFiles(s.t, filepath.Join(s.dir, rest))
		return result{ok: len(found) > 0, facts: found}
	case "word":
		output := s.ensemble.Members[0].Word(rest)
		r = result{ok: output != "", output: output, facts: facts{}}
	case http.MethodGet, http.MethodPost:
		r = s.request(verb, rest, p.until)
	default:
		r = s.shell(text, p.until)
	}
	if strings.HasSuffix(text, " --help") {
		r.facts.addHelp(r.output)
	} else {
		r.facts.addOutput(r.output, p.lines)
	}
	return r
}

func (s *session) shell(line, until string) result {
	if until != "" {
		line = "exec " + line // the signal must reach the command
	}
	var stderr strings.Builder
	ctx := servertest.Context(s.t)
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = s.dir, &stderr, &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	for name, value := range s.env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	stdout, err := cmd.StdoutPipe()
	must(s.t, err)
	must(s.t, cmd.Start())
	output := s.readUntil(stdout, until)
	if until != "" {
		must(s.t, cmd.Process.Signal(os.Interrupt))
		s.readUntil(stdout, "")
	}
	err = cmd.Wait()
	if ctx.Err() != nil {
		s.t.Fatalf("%s timed out:\n%s%s", line, output, &stderr)
	}
	return result{err == nil, output, stderr.String(), facts{fmt.Sprint("exit ", cmd.ProcessState.ExitCode()): true}}
}

// request does not use Member.HTTP, which waits for the end of a response.
func (s *session) request(method, target, until string) result {
	path, body, _ := strings.Cut(target, " ")
	kind := "application/json"
	if file, ok := strings.CutPrefix(body, "@"); ok {
		body, kind = read(s.t, filepath.Join(s.dir, file)), "application/octet-stream"
	}
	url := "http://" + s.ensemble.Members[0].AdminAddress() + path
	request, err := http.NewRequestWithContext(servertest.Context(s.t), method, url, strings.NewReader(body))
	must(s.t, err)
	request.Header.Set("Content-Type", kind)
	request.Header.Set("X-Troupe-Write", "1")
	if s.place == "ensemble" {
		request.URL.Scheme = "https"
		request.SetBasicAuth(s.env["TROUPE_SASL_USER"], s.env["TROUPE_SASL_PASSWORD"])
	}
	response, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: s.ensemble.TLS()}).RoundTrip(request)
	if err != nil {
		return result{stderr: err.Error(), facts: facts{"no response": true}}
	}
	defer response.Body.Close()
	r := result{ok: response.StatusCode < 400, output: s.readUntil(response.Body, until), facts: facts{}}
	r.facts.add("status %d", response.StatusCode)
	for name, values := range response.Header {
		switch name {
		case "Content-Length": // only a short response has it
		case "Content-Type", "Troupe-Error-Code":
			r.facts.add("header %s: %s", name, values[0])
		default:
			r.facts.add("header %s", name)
		}
	}
	if kind = response.Header.Get("Content-Type"); strings.Contains(kind, "html") || strings.HasPrefix(path, "/console/web/") {
		r.output = ""
	}
	return r
}

// readUntil returns the text up to the end of the first line that contains until, or all text if until is empty.
func (s *session) readUntil(r io.Reader, until string) string {
	var text strings.Builder
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadString('\n')
		text.WriteString(line)
		if err == io.EOF || (until != "" && strings.Contains(line, until)) {
			return text.String()
		}
		must(s.t, err)
	}
}
