//go:build full && unix

package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func TestRecordAndReplay(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	file := filepath.Join(t.TempDir(), "traffic.jsonl")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	messages, stderr := io.Pipe()
	recorder, done := New(), make(chan error)
	recorder.SetErr(stderr)
	recorder.SetArgs([]string{"record", file, "--listen", "0", "-s", address})
	go func() { done <- recorder.ExecuteContext(ctx) }()
	line, _ := bufio.NewReader(messages).ReadString('\n')
	go func() { _, _ = io.Copy(io.Discard, messages) }()
	proxy := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(line)
	if out, err := execute("mixed", "-s", proxy, "-c", "2", "--keys", "10", "-n", "100", "-q"); err != nil {
		t.Fatal(line, err, out)
	}
	cancel()
	if err := errors.Join(<-done, stderr.Close()); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the recording is not private: %v, %v", info, err)
	}
	if _, err := execute("record", file, "--listen", "0", "-s", address); err == nil || !strings.Contains(err.Error(), "--force") {
		t.Errorf("an existing recording gives %v", err)
	}

	out, err := execute("replay", file, "-s", address, "--speed", "max", "--copies", "2", "--json", "-", "-q")
	var results []load.Result
	if err := errors.Join(err, json.Unmarshal([]byte(out), &results)); err != nil || results[0].Answers < 200 {
		t.Errorf("%v: %s", err, out)
	}
	for _, invalid := range []string{"--speed=-1", "--speed=fast", "--copies=0", "--root=/", "--root=relative"} {
		if _, err := execute("replay", file, "-s", address, invalid); !errors.As(err, new(cmdline.UsageError)) {
			t.Errorf("%s gives %v", invalid, err)
		}
	}
}
