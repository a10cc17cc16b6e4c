package connect

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// Flags holds a command's connection flags.
type Flags struct {
	// Getenv looks up environment variables. If it is nil, os.Getenv is used.
	Getenv func(string) string
	// Profiles is the path of the contexts file. Empty means profile.DefaultPath.
	Profiles string
	// Named means that only a flag, or a context named in a flag, can select the servers. This keeps a load generator from accidentally
	// connecting to servers from an environment variable or the current context.
	Named bool
	// Ask prompts the user for a password. It is nil if there is no terminal.
	Ask func(question string) (string, error)

	set           *pflag.FlagSet
	own           map[string]string // the command's own flag names, keyed by setting name
	context       string
	configuration string // path given with -client-configuration
}

// Connection holds the resolved settings and credentials for connecting to an ensemble.
type Connection struct {
	Auth []client.Auth
	TLS  func(host string) *tls.Config // nil means plaintext
	SASL sasl.Mechanism                // nil means no SASL
	// Context is the context in use, if any.
	Context Context
	// Servers (host:port[,host:port…][/chroot]) and Admin (the address of the admin port) are set only by Other. Otherwise the command's
	// own flags hold them.
	Servers, Admin string
	// Notes are warnings for the user, such as a secret that other users can read, together with the remedy.
	Notes []string
}

// Add registers the connection flags. A command may define its own flags, under any names, for the settings "server", "admin" and
// "timeout". The own argument maps these settings to the names of those flags, which then also receive values from environment
// variables and contexts.
func Add(set *pflag.FlagSet, own map[string]string) *Flags {
	f := &Flags{set: set, own: own}
	set.Var(&textValue{to: &f.context, name: "NAME"}, contextFlag, "name of the context to use (see troupe context); can also be set with "+
		"$TROUPE_CONTEXT")
	for _, r := range table {
		switch {
		case r.usage == "":
		case r.kind == list:
			set.Var(&texts{name: r.takes}, r.name, r.usage)
		case r.kind == yesNo:
			set.Bool(r.name, r.name == checkHost, r.usage)
		default:
			set.Var(&textValue{to: new(string), name: r.takes}, r.name, r.usage)
		}
	}
	set.Var(&textValue{to: &f.configuration, name: "FILE"}, "client-configuration",
		"zkCli client configuration file with Java properties such as zookeeper.client.secure and zookeeper.ssl.*")
	return f
}

// visit calls the given function for each flag that this package registered.
func (f *Flags) visit(with func(*pflag.Flag)) {
	for _, name := range append([]string{contextFlag, "client-configuration"}, names()...) {
		if flag := f.set.Lookup(name); flag != nil && f.own[name] == "" {
			with(flag)
		}
	}
}

// Hide hides the flags from the help of a command that does not use them.
func (f *Flags) Hide() { f.visit(func(flag *pflag.Flag) { flag.Hidden = true }) }

// Repeat returns the flags that another command line needs to connect in the same way, without passwords. Each flag is preceded by a
// space.
func (f *Flags) Repeat() string {
	var b strings.Builder
	f.visit(func(flag *pflag.Flag) {
		if flag.Changed && flag.Name != auth {
			fmt.Fprintf(&b, " --%s=%s", flag.Name, text.ShellWord(flag.Value.String()))
		}
	})
	return b.String()
}

// Connection resolves the settings from the flags, which must have been parsed, and from all other sources.
func (f *Flags) Connection() (*Connection, error) {
	r := &resolver{Flags: f, c: &Connection{}}
	if err := r.findSources(); err != nil {
		return nil, err
	}
	return r.c, errors.Join(r.applyToOwnFlags(), r.credentials(), r.tls(), r.login(), r.useContainerServer())
}

// resolver holds the state of one call to Connection.
type resolver struct {
	*Flags
	c       *Connection
	sources []source // in order of precedence, highest first
	named   int      // number of sources given on the command line
}

func (r *resolver) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.c.Notes, text) {
		r.c.Notes = append(r.c.Notes, text)
	}
}

func (r *resolver) findSources() error {
	getenv := r.getenv()
	r.sources = []source{fromFlags(r.set, r.own)}
	if r.context != "" {
		if err := r.addContext(r.context); err != nil {
			return fmt.Errorf("--%s: %w", contextFlag, err)
		}
		r.sources[1].exclusive = true // $TROUPE_AUTH may be meant for another ensemble
	}
	if r.configuration != "" {
		all, err := clientConfiguration(r.configuration)
		if err != nil {
			return err
		}
		r.sources = append(r.sources, fromProperties(all))
	}
	r.named = len(r.sources)
	r.sources = append(r.sources, fromVariables(getenv))
	if r.context == "" {
		if err := r.addUnnamed(getenv); err != nil {
			return err
		}
	}
	r.sources = append(r.sources, fromProperties(jvmFlags(getenv)))
	return nil
}

// checkReaders warns if a file that contains passwords is readable by other users.
func (r *resolver) checkReaders(path string, mode fs.FileMode) {
	const others = 0o044
	if runtime.GOOS != "windows" && mode.Perm()&others != 0 {
		r.note("other users can read the passwords in %s; restrict access with: chmod 600 %s", path, text.ShellWord(path))
	}
}

// first returns a setting from the first source that has it.
func (r *resolver) first(name string) (value, bool) { return firstOf(r.sources, name) }

func firstOf(sources []source, name string) (value, bool) {
	for _, s := range sources {
		if values := s.get(name); len(values) > 0 {
			return values[0], true
		}
	}
	return value{}, false
}

// java returns a Java property that has no corresponding setting.
func (r *resolver) java(property string) (value, bool) {
	for _, s := range r.sources {
		if v, ok := s.java[property]; ok {
			return v, true
		}
	}
	return value{}, false
}

// applyToOwnFlags fills in the command's own flags from the other sources. It skips flags that the user set on the command line.
func (r *resolver) applyToOwnFlags() error {
	sources := r.sources
	if r.Named {
		sources = sources[:r.named]
	}
	var errs []error
	for _, name := range []string{server, admin, timeout} {
		v, ok := firstOf(sources, name)
		if other, renamed := r.own[name]; renamed {
			name = other
		}
		if flag := r.set.Lookup(name); ok && flag != nil && !flag.Changed {
			if err := r.set.Set(name, v.text); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", v.place, errors.Unwrap(err)))
			}
		}
	}
	return errors.Join(errs...)
}

func (r *resolver) tls() error {
	on, err := r.tlsOn()
	if err != nil || !on {
		return err
	}
	r.preferClientKeyStore()
	o := tlsconfig.Options{Key: r.store(key), Trust: r.store(trust)}
	if v, ok := r.first(checkHost); ok {
		check, err := parseBool(v)
		if err != nil {
			return err
		}
		o.SkipHostname = !check
	}
	protocol, _ := r.java("zookeeper.ssl.protocol")
	enabled, _ := r.java("zookeeper.ssl.enabledProtocols")
	if o.MinVersion, o.MaxVersion, err = tlsconfig.Versions(protocol.text, splitList(enabled.text)); err != nil {
		return fmt.Errorf("%s: %w", cmp.Or(enabled.place, protocol.place), err)
	}
	suites, _ := r.java("zookeeper.ssl.ciphersuites")
	if o.CipherSuites, err = tlsconfig.CipherSuites(splitList(suites.text)); err != nil {
		return fmt.Errorf("%s: %w", suites.place, err)
	}
	o.Reload = true // a session may outlive its certificate
	for property, on := range map[string]*bool{"zookeeper.ssl.crl": &o.CRL, "zookeeper.ssl.ocsp": &o.OCSP} {
		if v, ok := r.java(property); ok {
			if *on, err = parseBool(v); err != nil {
				return err
			}
		}
	}
	source, err := tlsconfig.New(o)
	if err != nil {
		return err
	}
	r.c.TLS = source.Client
	return nil
}

// preferClientKeyStore replaces the Java properties of the keystore with those of the keystore for outgoing connections, if that is set.
// As in ZooKeeper 3.10, it inherits neither the type nor the password.
func (r *resolver) preferClientKeyStore() {
	const client = "zookeeper.ssl.client.keyStore."
	if location, _ := r.java(client + "location"); location.text == "" {
		return
	}
	for _, s := range r.sources {
		for _, name := range []string{"location", "type", "password", "passwordPath"} {
			if s.java != nil {
				s.java["zookeeper.ssl.keyStore."+name] = s.java[client+name]
			}
		}
	}
}

// splitList splits a list as ZooKeeper does.
func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// tlsOn reports whether TLS is enabled, according to the first source that mentions TLS. Setting a keystore or truststore implies TLS,
// except in zkCli's configuration.
func (r *resolver) tlsOn() (bool, error) {
	for _, s := range r.sources {
		if values := s.get(tlsOn); len(values) > 0 {
			return parseBool(values[0])
		}
		for _, name := range []string{trust, key, checkHost} {
			if !s.foreign && len(s.get(name)) > 0 {
				return true, nil
			}
		}
	}
	return false, nil
}

func parseBool(v value) (bool, error) {
	on, err := strconv.ParseBool(v.text)
	if err != nil {
		return false, fmt.Errorf("%s: invalid value %q: expected true or false", v.place, v.text)
	}
	return on, nil
}

func (r *resolver) store(name string) tlsconfig.Store {
	file, _ := r.first(name)
	store := tlsconfig.Store{Path: file.text}
	kind, _ := r.first(name + withType)
	store.Type = kind.text
	for _, s := range r.sources {
		if values := s.get(name + withPasswordFile); len(values) > 0 {
			store.PasswordPath = values[0].text
			r.checkFile(store.PasswordPath)
			break
		}
		if values := s.get(name + withPassword); len(values) > 0 {
			store.Password = values[0].text
			break
		}
	}
	return store
}

// checkFile is like checkReaders, for a file that is read elsewhere. It ignores errors, because the code that reads the file reports
// them.
func (r *resolver) checkFile(path string) {
	if info, err := os.Stat(path); err == nil {
		r.checkReaders(path, info.Mode())
	}
}
