package chaos

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

var customFlag = flag.String("custom", "", "absolute path of a build of the manual's worker pool program, for the tests of custom builds")

// customEnsemble is an ensemble of three whose members run the binary that a symbolic link points to.
type customEnsemble struct {
	*ensemble
	link, plain string
}

// newCustomEnsemble writes the configurations, and points the link to the plain binary. The members use the loopback interface, so that
// they can reach the test's HTTP server and troupe commands can reach them.
func newCustomEnsemble(t *testing.T, keys map[string]string) *customEnsemble {
	t.Helper()
	if *customFlag == "" {
		t.Skip("needs a custom build: pass -custom, or run .ci/run custom")
	}
	e := &customEnsemble{newEnsemble(t, servertest.Options{Voters: 3, Keys: keys}), filepath.Join(t.TempDir(), "troupe"), troupeBinary(t)}
	for _, m := range e.Members {
		m.Program = servertest.TroupeAt(e.link)
	}
	e.install(e.plain)
	return e
}

func (e *customEnsemble) install(binary string) {
	e.t.Helper()
	e.must(os.Symlink(binary, e.link+".new"))
	e.must(os.Rename(e.link+".new", e.link))
}

// troupe runs a command of the installed binary. The error includes the output.
func (e *customEnsemble) troupe(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, e.link, args...)
	cmd.Env = []string{"HOME=" + filepath.Dir(e.link)}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("troupe %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

func (e *customEnsemble) roll(ctx context.Context) error {
	return e.troupe(ctx, "roll", "--yes", "--wait", servertest.Timeout.String(), "--server", e.ConnectString())
}

// checkRule writes a valid and an invalid value to /config through each member.
func (e *customEnsemble) checkRule(ctx context.Context, wantInvalid error) {
	e.t.Helper()
	for _, m := range e.Members {
		conn, err := e.connect(ctx, client.Options{Servers: []string{m.Address()}})
		e.must(err)
		_, valid := conn.Set(ctx, "/config", []byte("{}"), -1)
		_, invalid := conn.Set(ctx, "/config", []byte("{"), -1)
		conn.Abandon()
		if valid != nil || !errors.Is(invalid, wantInvalid) {
			e.t.Fatalf("%v: valid JSON: %v; invalid JSON: %v, want %v", m, valid, invalid, wantInvalid)
		}
	}
}

// setStages sets the key stages in every member's zoo.cfg.
func (e *customEnsemble) setStages(stages string) {
	for _, m := range e.Members {
		m.Set("stages=" + stages)
	}
}

// TestRollOntoCustomBuild rolls an ensemble from troupe onto a custom build and back, while clients write.
func TestRollOntoCustomBuild(t *testing.T) {
	t.Parallel()
	e := newCustomEnsemble(t, nil)
	ctx := testContext(t, 5*time.Minute)
	e.StartAll()
	e.must(e.troupe(ctx, "cli", "--server", e.Members[0].Address(), "create", "/config", "{}"))
	writers, err := startWriters(ctx, e.ensemble)
	e.must(err)
	defer writers.stop()
	e.checkRule(ctx, nil)

	e.install(*customFlag)
	e.setStages("workers")
	e.must(e.roll(ctx))
	e.must(writers.awaitAll(ctx, time.Now()))
	e.checkRule(ctx, messages.ErrBadArguments)

	e.install(e.plain)
	if err := e.roll(ctx); err == nil || !strings.Contains(err.Error(), `unknown stage "workers"`) {
		t.Fatalf("a roll onto a binary that lacks a listed stage: got %v, want a refusal with the reason", err)
	}
	e.AwaitServing()
	e.checkRule(ctx, messages.ErrBadArguments)

	e.setStages("")
	e.must(e.roll(ctx))
	e.must(writers.awaitAll(ctx, time.Now()))
	e.checkRule(ctx, nil)
	summary, err := writers.check(ctx)
	e.must(err)
	say("%s", summary)
}
