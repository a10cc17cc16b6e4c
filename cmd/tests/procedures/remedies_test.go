//go:build linux

package procedures

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// remedy is a command that a finding advises and that changes data.
type remedy struct {
	code    string
	voters  int
	provoke func(*operator)
	// arguments follow the command. If they are empty, the finding must have the whole command line.
	arguments string
}

var remedies = map[string]remedy{
	"recover": {code: status.NoQuorum, voters: 3, provoke: func(o *operator) {
		o.awaitStoredUsers(o.machine(1))
		o.roll(1) // its log then has all writes
		o.kill(2, 3)
		o.listed = []int{1}
	}},
	"backup restore": {code: notRestored, voters: 1, provoke: loseAllDisks},
	"consumer skip":  {code: status.ConsumerFailing, voters: 1, provoke: poisonWebhook},
	"roll":           {code: status.RestartPending, voters: 3, provoke: func(o *operator) { o.machine(1).Set("maxCnxns=1000") }},
	"cli setAcl": {code: "root_open", voters: 1, arguments: "/ sasl:admin:cdrwa,world:anyone:r", provoke: func(o *operator) {
		o.troupe("cli", "setAcl", "/", "world:anyone:cdrwa")
	}},
	"user add": {code: "subtree_open", voters: 1, arguments: appUser + " --subtree " + appRoot + " --yes", provoke: func(o *operator) {
		o.addAppUser()
		cmdtest.StoreOpenACL(o.t, appRoot, func(args ...string) { o.troupe(args...) })
	}},
}

// harmless lists the advised commands that change no data.
var harmless = []string{
	"help", "status", "backup list", "backup save", "cli find", "cli top", "limit list", "user list", "apply",
	"takeover --dry-run",
}

func TestEachRemedyHasAProcedure(t *testing.T) {
	catalog, err := os.ReadFile("../../../server/feature/catalog.yaml")
	advised := regexp.MustCompile("troupe ([^`\n]+)").FindAllStringSubmatch(string(catalog), -1)
	if len(advised) == 0 {
		t.Fatal("the catalog has no commands:", err)
	}
	known := slices.AppendSeq(slices.Clone(harmless), maps.Keys(remedies))
	for _, m := range advised {
		if !slices.ContainsFunc(known, func(command string) bool { return strings.HasPrefix(m[1], command) }) {
			t.Errorf("add %q to remedies, or to harmless", m[1])
		}
	}
}

// TestRemedies follows the advice of a finding. The finding must disappear, and all acknowledged writes must remain.
func TestRemedies(t *testing.T) {
	if !*longFlag {
		t.Skip("starts processes: pass -long")
	}
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	for command, r := range remedies {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			o := newOperator(t, target{servertest.TroupeAt(binary), binary, servertest.Production}, nil, procedure{voters: r.voters})
			o.start(o.listed...)
			o.check()
			r.provoke(o)
			advice := regexp.MustCompile("troupe (" + command + "[^`;,\n]*)")
			line := advice.FindStringSubmatch(o.awaitFinding(r.code, advice))[1] + " --yes"
			if r.arguments != "" {
				line = command + " " + r.arguments
			}
			o.troupe(strings.Fields(line)...)
			o.awaitFinding(r.code, regexp.MustCompile("^$"))
			o.check()
		})
	}
}

// awaitFinding waits until the command and the text of a finding match, and returns them. They are empty if there is no such finding.
func (o *operator) awaitFinding(code string, want *regexp.Regexp) (text string) {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), 3*servertest.Timeout) // a recovery is advised only after a minute
	defer cancel()
	ticks := time.NewTicker(time.Second) // each attempt starts a process
	defer ticks.Stop()
	o.must(servertest.Poll(ctx, code+" matches "+want.String(), func() error {
		<-ticks.C
		var r report
		out, failed := o.e.Run("status", "--json")
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			return errors.Join(err, failed)
		}
		text = ""
		if i := slices.IndexFunc(r.Findings, func(f status.Finding) bool { return f.Code == code }); i >= 0 {
			text = r.Findings[i].Next + "\n" + r.Findings[i].Text
		}
		if !want.MatchString(text) {
			return fmt.Errorf("the findings are %+v", r.Findings)
		}
		return nil
	}))
	return text
}

func (o *operator) addAppUser() {
	add := cmdtest.Command(o.t, "/bin/sh", "-c", `echo "$1" | "$0" user add "$2" --subtree "$3" --password-stdin`, o.target.binary,
		appPassword, appUser, appRoot)
	if r := add.Env(o.e.Env()...).Run(); r.Code != 0 {
		o.t.Fatal(r)
	}
}

func loseAllDisks(o *operator) {
	share := o.t.TempDir()
	o.machine(1).Set("backup.dir=" + share)
	o.troupe("backup", "save", filepath.Join(share, "last.backup"))
	o.kill(1)
	o.wipe(1)
	o.start(1)
}

// poisonWebhook enables a webhook whose receiver rejects one write.
func poisonWebhook(o *operator) {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "/poison") {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	o.t.Cleanup(receiver.Close)
	o.machine(1).Set("stages=webhook", "stage.webhook.url="+receiver.URL, "stage.webhook.secret=whsec_"+strings.Repeat("dGVzdHMg", 4))
	o.roll(1)
	o.troupe("cli", "create", "/poison")
}
