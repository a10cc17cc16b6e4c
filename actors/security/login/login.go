package login

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/jaas"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

// ErrNoSection is wrapped by errors that report a missing or empty section.
var ErrNoSection = errors.New("no such section")

// Options selects the JAAS section to use and the service to authenticate to.
type Options struct {
	Path    string // path of the JAAS file, in the syntax of java.security.auth.login.config
	Section string // section name, such as Server or Client
	// Property resolves Java system properties for ${name} in the file. If it is nil, SystemProperty is used.
	Property func(name string) (string, bool)
	Service  digestmd5.Service // DIGEST-MD5 service; the zero value means digestmd5.Clients
	// SuperPassword, if not empty, overrides the file's password for the user "super" on a server.
	SuperPassword string
	// Changed is called after each change of the file, from any goroutine. Its argument is nil if the file was reloaded, so that new
	// exchanges use the new contents. Otherwise it is the reload error, and the previous contents stay in use. If Changed is nil, the file
	// is read only once.
	Changed  func(error)
	Kerberos Kerberos
}

// Server returns the mechanism for the side that accepts connections.
func Server(o Options) (sasl.Mechanism, error) { return o.mechanism(server) }

// Client returns the mechanism for the side that opens connections.
func Client(o Options) (sasl.Mechanism, error) { return o.mechanism(client) }

func server(o *Options, text []byte) (sasl.Mechanism, error) {
	s, err := o.section(text)
	if err != nil {
		return nil, err
	}
	if m := find(s, isKerberos); m != nil {
		return kerberos(*m, true, *o)
	}
	users := map[string]string{}
	for _, m := range s.Modules {
		for name, value := range m.Options {
			if user, ok := strings.CutPrefix(name, "user_"); ok {
				users[user] = value
			}
		}
	}
	if _, ok := users["super"]; ok && o.SuperPassword != "" {
		users["super"] = o.SuperPassword
	}
	if len(users) == 0 {
		return nil, o.errorAt(s.Line, `expected at least one user_<name>="<password>" option`)
	}
	return digestmd5.NewServer(o.service(), func(user string) (string, bool) { p, ok := users[user]; return p, ok }), nil
}

func client(o *Options, text []byte) (sasl.Mechanism, error) {
	s, err := o.section(text)
	if err != nil {
		return nil, err
	}
	if m := find(s, isKerberos); m != nil {
		return kerberos(*m, false, *o)
	}
	m := find(s, func(m *jaas.Module) bool { _, ok := m.Options["username"]; return ok })
	if m == nil {
		return nil, o.errorAt(s.Line, `expected username="…" and password="…"`)
	}
	password, ok := m.Options["password"]
	if !ok {
		return nil, o.errorAt(m.Line, `expected password="…" together with username`)
	}
	return digestmd5.NewClient(o.service(), m.Options["username"], password), nil
}

func (o *Options) service() digestmd5.Service {
	if o.Service == (digestmd5.Service{}) {
		return digestmd5.Clients
	}
	return o.Service
}

// `file` returns the path of the JAAS file. As in Java, Path may be a path or a file URL, and may start with "=", which tells
// Java to ignore other JAAS files.
func (o *Options) file() string {
	path := strings.TrimPrefix(o.Path, "=")
	if rest, ok := strings.CutPrefix(path, "file:"); ok {
		path = strings.TrimPrefix(rest, "//")
	}
	return path
}

func (o *Options) errorAt(line int, text string) error {
	return fmt.Errorf("%s:%d: section %s: %s", o.file(), line, o.Section, text)
}

func (o *Options) section(text []byte) (*jaas.Section, error) {
	property := o.Property
	if property == nil {
		property = SystemProperty
	}
	f, err := jaas.Parse(o.file(), text, property)
	if err != nil {
		return nil, err
	}
	s := f.Section(o.Section)
	if s == nil || len(s.Modules) == 0 {
		return nil, fmt.Errorf("%w %s in %s: %s", ErrNoSection, o.Section, f.Path, describeSections(f))
	}
	for _, m := range s.Modules {
		if !isKerberos(&m) && !isDigest(&m) {
			return nil, o.errorAt(m.Line, "unknown login module; the supported modules are "+digestModule+" and "+kerberosModule)
		}
	}
	return s, nil
}

func describeSections(f *jaas.File) string {
	if len(f.Sections) == 0 {
		return "the file has no sections"
	}
	names := make([]string, len(f.Sections))
	for i := range f.Sections {
		names[i] = f.Sections[i].Name
	}
	return "the file has " + strings.Join(names, ", ")
}

const (
	digestModule   = "org.apache.zookeeper.server.auth.DigestLoginModule"
	kerberosModule = "com.sun.security.auth.module.Krb5LoginModule"
)

// isDigest and isKerberos match only the end of the class name, because other Java vendors use their own packages.
func isDigest(m *jaas.Module) bool { return strings.HasSuffix(m.Class, ".DigestLoginModule") }

func isKerberos(m *jaas.Module) bool { return strings.HasSuffix(m.Class, ".Krb5LoginModule") }

func find(s *jaas.Section, is func(*jaas.Module) bool) *jaas.Module {
	for i := range s.Modules {
		if is(&s.Modules[i]) {
			return &s.Modules[i]
		}
	}
	return nil
}

// SystemProperty returns the value of a system property that Java derives from the machine, such as user.home.
func SystemProperty(name string) (value string, ok bool) {
	var err error
	switch name {
	case "user.home":
		value, err = os.UserHomeDir()
	case "user.dir":
		value, err = os.Getwd()
	case "user.name":
		var u *user.User
		if u, err = user.Current(); err == nil {
			value = u.Username
		}
	case "java.io.tmpdir":
		value = os.TempDir()
	}
	return value, err == nil && value != ""
}
