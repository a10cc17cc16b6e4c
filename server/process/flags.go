package process

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Flags holds the flags of the serve command.
type Flags struct {
	HelpConfig bool   // print the configuration keys instead of starting a server
	Restore    string // the backup or backup directory that initializes the data; "" for none
	// RestoreAt and RestoreEnsemble select a state in the directory that Restore names. They are zero by default.
	RestoreAt       archive.When
	RestoreEnsemble messages.EnsembleID

	set      *pflag.FlagSet
	pairs    []string
	pprof    string
	observer bool
	check    bool
	keys     map[string]*string
}

// namedKeys are the keys that most people set, by the flag that sets them.
var namedKeys = []namedKey{
	{"client-port", "clientPort", "client port; 0 picks a free port"},
	{"client-address", "clientPortAddress", "address to listen on for clients"},
	{"data-dir", "dataDir", "directory for snapshots, and for the transaction log unless --data-log-dir is set"},
	{"data-log-dir", "dataLogDir", "directory for the transaction log"},
	{"admin-port", "admin.serverPort", "HTTP port of the admin server; 0 picks a free port"},
	{"join", "join", "join the ensemble of these hosts: host[:port],…; a new one needs --bootstrap-expect"},
	{"bootstrap-expect", "bootstrapExpect", "bootstrap a new ensemble once this many empty servers have found each other"},
	{"join-address", "join.address", "address at which other members reach this server: host, or host:quorumPort:electionPort"},
	{"join-token-file", "join.tokenFile", "file with the secret that a server must have to join; the same on all servers"},
	{"myid", "myid", "this server's id in its ensemble, 1 to 254"},
	{"log-level", "log.level", "trace, debug, info, warn or error"},
	{"log-format", "log.format", "console, json, or auto (console on a terminal, otherwise json)"},
}

type namedKey struct{ flag, key, usage string }

// settingName is the flag where the configuration knows it, so that its errors name what was typed, else the key.
func (k namedKey) settingName() string {
	if strings.EqualFold(strings.ReplaceAll(k.flag, "-", ""), strings.ReplaceAll(k.key, ".", "")) {
		return "--" + k.flag
	}
	return k.key
}

// AddFlags registers the flags of the serve command in set.
func AddFlags(set *pflag.FlagSet) *Flags {
	f := &Flags{set: set, keys: map[string]*string{}}
	for _, k := range namedKeys {
		f.keys[k.key] = set.String(k.flag, "", k.usage)
	}
	set.StringArrayVar(&f.pairs, "set", nil, "set any configuration key: --set key=value")
	set.BoolVar(&f.observer, "observer", false, "with --join: join as a permanent non-voting observer")
	set.BoolVar(&f.HelpConfig, "help-config", false,
		"print every configuration key with its unit, default and effect; further arguments are search terms")
	set.BoolVar(&f.check, "check", false, "load the configuration and every file that it names, report all problems, and exit")
	set.StringVar(&f.pprof, "pprof", "", "serve Go pprof profiles at this address, for example 127.0.0.1:6060")
	set.StringVar(&f.Restore, "restore", "",
		"initialize the data from this backup, backup directory or s3:// URL; use it on every member of a new ensemble, at the first start only")
	set.Func("restore-at", "with --restore DIRECTORY: the `point` to restore instead of the newest state, as a zxid or a time with its zone",
		f.setRestoreAt)
	set.Func("restore-ensemble", "with --restore DIRECTORY: the `id` of the ensemble to restore, if several share the directory",
		func(text string) (err error) {
			f.RestoreEnsemble, err = archive.ParseEnsemble(text)
			return err
		})
	return f
}

// setRestoreAt accepts only absolute forms, because all members must select the same state.
func (f *Flags) setRestoreAt(text string) error {
	if zxid, err := strconv.ParseUint(text, 0, 64); err == nil && zxid != 0 && strings.HasPrefix(text, "0x") {
		f.RestoreAt = archive.When{Zxid: messages.Zxid(zxid)}
		return nil
	}
	at, err := notation.Instant(text, time.Local)
	if errors.Is(err, notation.ErrNotATime) {
		return errors.New("expected a zxid such as 0x100000005, or a time with its zone, such as 2026-01-31T03:12:00Z")
	}
	if err != nil {
		return err
	}
	f.RestoreAt = archive.When{Time: at}
	return nil
}

// Load reads the configuration from the flags, the environment and a file: the first of args, or else $TROUPE_CONFIG. The stages are
// those that the program adds to the server.
func (f *Flags) Load(args []string, stages []custom.Spec) (*config.Config, []config.Warning, error) {
	path := os.Getenv("TROUPE_CONFIG")
	if len(args) > 0 {
		path = args[0]
	}
	if f.Restore == "" && (f.set.Changed("restore-at") || f.set.Changed("restore-ensemble")) {
		return nil, nil, errors.New("--restore-at and --restore-ensemble require --restore")
	}
	if err := s3url.Check(f.Restore); err != nil {
		return nil, nil, fmt.Errorf("--restore: %w", err)
	}
	flags, err := f.settings()
	if err != nil {
		return nil, nil, err
	}
	conf, warnings, err := config.Load(path, os.Environ(), flags, stages...)
	if wrong := new(config.Error); f.check && errors.As(err, &wrong) {
		err = &config.Error{Problems: wrong.Problems} // a check is not restarted, so it has one exit code for all problems
	}
	return conf, warnings, err
}

// settings collects the keys that flags set.
func (f *Flags) settings() (map[string]string, error) {
	flags := map[string]string{}
	for _, pair := range f.pairs {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, fmt.Errorf("invalid --set %q: expected key=value", config.HideSecrets(pair))
		}
		flags[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	for _, k := range namedKeys {
		if f.set.Changed(k.flag) {
			delete(flags, k.flag) // --myid overrides --set myid
			flags[k.settingName()] = *f.keys[k.key]
		}
	}
	if f.observer {
		flags["peerType"] = "observer"
	}
	return flags, nil
}

// PrepareProcess applies the flags that affect the process rather than the server. It serves profiles at the address of --pprof, and
// removes --restore from os.Args. With --check, it makes server.Serve return after checking the configuration.
func (f *Flags) PrepareProcess(conf *config.Config, profiles http.Handler) error {
	if f.check {
		return CheckRequest()
	}
	os.Args = withoutRestore(os.Args)
	if f.pprof == "" || CheckRequested() { // during a check, the running server still has the port
		return nil
	}
	l, err := net.Listen("tcp", f.pprof)
	if err != nil {
		return fmt.Errorf("--pprof %s: %w", f.pprof, err)
	}
	guarded := access.OnlyKnownNames(conf.Admin, f.pprof, l.Addr(), profiles)
	go func() { _ = (&http.Server{Handler: guarded, ReadTimeout: 5 * time.Second}).Serve(l) }()
	return nil
}

// withoutRestore removes --restore and its companions from a command line. A restart re-executes os.Args, and --restore fails on a
// server that already has data.
func withoutRestore(args []string) (kept []string) {
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(args[i], "=")
		if name != "--restore" && name != "--restore-at" && name != "--restore-ensemble" {
			kept = append(kept, args[i])
		} else if !hasValue {
			i++
		}
	}
	return kept
}
