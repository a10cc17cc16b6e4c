package help

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/shell"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// flagGroups lists the headings of long lists of flags, in the order in which they are shown.
var flagGroups = []FlagGroup{
	{Title: "Configuration", Command: "serve", Flags: "set check help-config"},
	{Title: "Network", Command: "serve", Flags: "client-* admin-port"},
	{Title: "Storage", Command: "serve", Flags: "data-*"},
	{Title: "Ensemble", Command: "serve", Flags: "myid join* bootstrap-expect observer"},
	{Title: "Restore", Command: "serve", Flags: "restore*"},
	{Title: "Logging and profiling", Command: "serve", Flags: "log-* pprof"},

	{Title: "Host", Command: "init", Flags: "add observer remove replace alias listen-all"},
	{Title: "Port", Command: "init", Flags: "*-port"},
	{Title: "Security", Command: "init", Flags: "*-clients cert-logins require-client-certs open-root days"},
	{Title: "Backup", Command: "init", Flags: "*backup*"},
	{Title: "Migration", Command: "init", Flags: "follow-zookeeper finish-migration"},

	{Title: "Source", Command: "* dump", Flags: "config data-*"},
	{Title: "Filter", Command: "* dump", Flags: "path session op from to tail"},
	{Title: "Output", Command: "* dump", Flags: "data full secrets sort summary json utc"},

	{Title: "Server", Command: "bench compare", Flags: "troupe* baseline only ensemble both dir no-install"},
	{Title: "Scenario", Command: "bench compare", Flags: "fill idle* watchers kills* workloads*"},
	{Title: "Server", Command: "bench grow", Flags: "troupe* only dir no-install"},
	{Title: "Curve", Command: "bench grow", Flags: "connections znodes value children watches servers observers large* timeout"},
	{Title: "Load", Command: "bench *", Flags: "sessions window rate find-rate threads keys size dist zipf root"},
	{Title: "Measurement", Command: "bench *", Flags: "duration requests measure rounds *warmup* start-at pid"},
	{Title: "Report", Command: "bench *", Flags: "out json html png goals quiet"},

	{Title: "Connection", Command: "*", Flags: "server servers context admin *timeout waitforconnection readonly client-configuration"},
	{Title: "Login", Command: "*", Flags: "auth* sasl-* kerberos jaas*"},
	{Title: "TLS", Command: "*", Flags: "tls*"},
}

// NewReference returns the source of --help, the man pages and the manual's command reference.
func NewReference(root *cobra.Command) Reference {
	verbs := shell.New(shell.Options{}).Commands()
	return Reference{Root: root, FlagGroups: flagGroups, Verbs: map[string][]*commands.Command{"troupe cli": verbs}}
}

// WriteManPages writes a man page for each command. The pages are dated only by SOURCE_DATE_EPOCH, so that builds are reproducible.
func WriteManPages(root *cobra.Command, dir string) error {
	var date string
	if text := os.Getenv("SOURCE_DATE_EPOCH"); text != "" {
		seconds, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return cmdline.Usagef("invalid SOURCE_DATE_EPOCH %q: expected seconds since 1970", text)
		}
		date = time.Unix(seconds, 0).UTC().Format(time.DateOnly)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("write man pages: %w", err)
	}
	for name, page := range NewReference(root).ManPages(date) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(page), 0o644); err != nil {
			return fmt.Errorf("write man pages: %w", err)
		}
	}
	return nil
}
