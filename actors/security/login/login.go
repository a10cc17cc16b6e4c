package login

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/user"
	"regexp"
	"slices"
	"strings"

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
	mechanism, ran, err := o.runModules(s, true)
	if mechanism != nil || err != nil {
		return mechanism, err
	}
	// ZooKeeper reads the users from all modules, whatever their class, even from those that did not run.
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
	if slices.ContainsFunc(ran, addsPrincipal) {
		clear(users)
	}
	return digestmd5.NewServer(o.service(), func(user string) (string, bool) { p, ok := users[user]; return p, ok }), nil
}

func client(o *Options, text []byte) (sasl.Mechanism, error) {
	s, err := o.section(text)
	if err != nil {
		return nil, err
	}
	mechanism, ran, err := o.runModules(s, false)
	if mechanism != nil || err != nil {
		return mechanism, err
	}
	user, hasUser := firstOption(ran, "username")
	password, hasPassword := firstOption(ran, "password")
	switch {
	case !hasUser:
		return nil, o.errorAt(s.Line, `expected username="…" and password="…", or a Krb5LoginModule`)
	case !hasPassword:
		return nil, o.errorAt(s.Line, `expected password="…" together with username`)
	}
	return digestmd5.NewClient(o.service(), user, password), nil
}

func (o *Options) service() digestmd5.Service {
	if o.Service == (digestmd5.Service{}) {
		return digestmd5.Clients
	}
	return o.Service
}

func (o *Options) property(name string) (string, bool) {
	if o.Property == nil {
		return SystemProperty(name)
	}
	return o.Property(name)
}

var propertyReference = regexp.MustCompile(`\$\{[^{}]*\}`)

// `file` returns the path of the JAAS file. As in Java, Path may be a path or a file URL, may refer to system properties, and may start
// with "=", which tells Java to ignore other JAAS files.
func (o *Options) file() string {
	path := propertyReference.ReplaceAllStringFunc(strings.TrimPrefix(o.Path, "="), func(reference string) string {
		if reference == "${/}" {
			return "/"
		}
		if value, ok := o.property(reference[2 : len(reference)-1]); ok {
			return value
		}
		return reference
	})
	rest, isURL := strings.CutPrefix(path, "file:")
	if !isURL {
		return path
	}
	path = strings.TrimPrefix(strings.Replace(rest, "//localhost/", "/", 1), "//")
	if decoded, err := url.PathUnescape(path); err == nil {
		if _, err := os.Stat(decoded); err == nil {
			return decoded
		}
	}
	return path
}

func (o *Options) errorAt(line int, text string) error {
	return fmt.Errorf("%s:%d: section %s: %s", o.file(), line, o.Section, text)
}

// undefined replaces an undefined system property while the file is parsed. It is an error only in the selected section, because other
// sections may use properties that the start scripts of other programs define. The parser returns valid UTF-8 otherwise.
const undefined = "\xff"

func (o *Options) section(text []byte) (*Section, error) {
	f, err := ParseJAAS(o.file(), text, func(name string) (string, bool) {
		if value, ok := o.property(name); ok {
			return value, true
		}
		return undefined, true
	})
	if err != nil {
		return nil, err
	}
	s := f.Section(o.Section)
	if s == nil || len(s.Modules) == 0 {
		return nil, fmt.Errorf("%w %s in %s: %s", ErrNoSection, o.Section, f.Path, describeSections(f))
	}
	for _, m := range s.Modules {
		for name, value := range m.Options {
			if strings.Contains(value, undefined) {
				return nil, o.errorAt(m.Line, "option "+name+" refers to an undefined system property (${…}): define it with -Dname=value, or use "+
					"a literal value")
			}
		}
	}
	return s, nil
}

func describeSections(f *JAASFile) string {
	if len(f.Sections) == 0 {
		return "the file has no sections"
	}
	names := make([]string, len(f.Sections))
	for i := range f.Sections {
		names[i] = f.Sections[i].Name
	}
	return "the file has " + strings.Join(names, ", ")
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
	case "java.home":
		value = os.Getenv("JAVA_HOME")
	case "file.separator":
		value = string(os.PathSeparator)
	case "path.separator":
		value = string(os.PathListSeparator)
	}
	return value, err == nil && value != ""
}
