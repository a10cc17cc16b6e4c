package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Problem is one thing in the configuration that keeps the server from starting.
type Problem struct {
	Source string // "zoo.cfg:12", "environment ZOO_TICK_TIME", "flag --data-dir", "command line"; "" when the whole is meant
	Key    string // the key as written, "" when no single key is to blame
	Value  string // the value as written, asterisks for secrets
	Text   string // what is wrong, and the allowed range or the remedy
}

// String renders the problem as one line: where, key, value, text.
func (p Problem) String() string {
	key := p.Key
	if key != "" {
		key = fmt.Sprintf("%s = %q", key, p.Value)
	}
	return joinRemark(p.Source, key, p.Text)
}

// Error says why a configuration can't be used. It lists all problems at once, so that one look repairs the file.
type Error struct {
	Problems []Problem
	cause    error // may be nil
}

// Unwrap returns the failure to read a file that has caused a problem, or nil.
func (e *Error) Unwrap() error { return e.cause }

// errDataDir marks a problem with the state of the data directory rather than with a setting.
var errDataDir = errors.New("the data directory is damaged or not mounted")

// Transient reports whether a configuration could not be loaded for a reason that may pass without an edit: a disk, a file server or the
// operating system has failed, or the data directory is damaged or not mounted. A path that is wrong or not permitted is not transient.
func Transient(err error) bool {
	var errno syscall.Errno
	if !errors.As(err, new(*fs.PathError)) || !errors.As(err, &errno) {
		return errors.Is(err, errDataDir)
	}
	wrongPath := []syscall.Errno{syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG, syscall.EINVAL}
	return !errors.Is(errno, fs.ErrNotExist) && !errors.Is(errno, fs.ErrPermission) && !slices.Contains(wrongPath, errno)
}

// problemsShown bounds the text of an error: more than a screen helps nobody.
const problemsShown = 50

// Error is one line for one problem, else a heading and a line for each.
func (e *Error) Error() string {
	if len(e.Problems) == 1 {
		return "configuration: " + e.Problems[0].String()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "configuration: %d problems:", len(e.Problems))
	for i, p := range e.Problems {
		if i == problemsShown {
			fmt.Fprintf(&b, "\n  and %d more", len(e.Problems)-i)
			break
		}
		b.WriteString("\n  " + p.String())
	}
	return b.String()
}

// Wrong is the error of a key whose value turns out to be wrong after the configuration was read. It names the value and its place.
func (c *Config) Wrong(key, text string) error { return c.Unusable(key, errors.New(text)) }

// Unusable is like Wrong, but keeps the cause for Transient. It suits a key that names a file.
func (c *Config) Unusable(key string, cause error) error {
	p := Problem{Key: key, Text: cause.Error()}
	for _, s := range c.Settings() {
		if s.Key == key {
			p.Value, p.Source = s.Value, s.Source
		}
	}
	return &Error{Problems: []Problem{p}, cause: cause}
}

func joinRemark(source, key, text string) string {
	parts := slices.DeleteFunc([]string{source, key, text}, func(part string) bool { return part == "" })
	return strings.Join(parts, ": ")
}

// originKind orders the sources from the weakest to the strongest.
type originKind int

const (
	originDefault originKind = iota // of an image, for everybody who runs it
	originJVM
	originFile
	originZoo
	originTroupe
	originFlag
)

// sourcePlace is the place where a value was written.
type sourcePlace struct {
	kind originKind
	name string // path of the file, or name of the variable or flag
	by   string // the file of ZooKeeper's start scripts that set the variable; "": the environment
	line int    // first line of the entry, files only
}

// String names the place as messages show it.
func (o sourcePlace) String() string {
	switch o.kind {
	case originFile:
		return o.name + ":" + strconv.Itoa(o.line)
	case originFlag:
		if strings.HasPrefix(o.name, "--") {
			return "flag " + o.name
		}
		return "command line"
	default:
		if o.by != "" {
			return o.by + ": " + o.name
		}
		return "environment " + o.name
	}
}

func (o sourcePlace) sameFile(other sourcePlace) bool {
	return o.kind == originFile && other.kind == originFile && o.name == other.name
}

// sourceEntry is one key and value as a source gave them.
type sourceEntry struct {
	key      string
	value    string
	origin   sourcePlace
	endLine  int  // last line of the entry, files only
	resolved bool // value is a relative path that resolvePaths has made absolute
}

// fileError explains why a file could not be read: which one it is, what happened, what to do.
func fileError(path, what string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("configuration: %s %s does not exist: %w", what, path, err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("configuration: %s %s is not readable by this user: %w", what, path, err)
	default:
		return fmt.Errorf("configuration: reading %s %s: %w", what, path, err)
	}
}

// portInUse is syscall.EADDRINUSE in plain words.
type portInUse struct{ text string }

func (e *portInUse) Error() string { return e.text }

func (e *portInUse) Unwrap() error { return syscall.EADDRINUSE }

// addressKeys maps the key of a port to the key of the address that it listens on.
var addressKeys = map[string]string{
	"clientPort": "clientPortAddress", "secureClientPort": "secureClientPortAddress", "admin.serverPort": "admin.serverAddress",
	"metricsProvider.httpPort": "metricsProvider.httpHost", "metricsProvider.httpsPort": "metricsProvider.httpHost",
}

// ListenError says in one line why the port of a key can't be listened on, and what to do about it. key may also be a server.N
// line. The error is syscall.EADDRINUSE if another process has the port.
func ListenError(key, address string, err error) error {
	_, port, _ := net.SplitHostPort(address)
	if errors.Is(err, syscall.EADDRINUSE) {
		if strings.HasPrefix(key, "server.") {
			key = "port in " + key
		}
		return &portInUse{fmt.Sprintf("port %s is in use by another process: stop that process or choose a different %s", port, key)}
	}
	if errors.Is(err, syscall.EADDRNOTAVAIL) && strings.HasPrefix(key, "server.") {
		return fmt.Errorf("%s: %s is not an address of this machine: if this is the right server, correct the line or set "+
			"quorumListenOnAllIPs=true; otherwise correct the myid file", key, address)
	}
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		remedy := "replace it with 0.0.0.0"
		if key == "join.address" {
			remedy = "set quorumListenOnAllIPs=true"
		}
		return fmt.Errorf("%s: %s is not an address of this machine: correct it or, if it is translated like a cloud's public address, %s "+
			"to listen on all interfaces (troupe init --listen-all does that for all ports), and restrict the port with a firewall",
			cmp.Or(addressKeys[key], key), address, remedy)
	}
	if n, _ := strconv.Atoi(port); n > 0 && n < 1024 && errors.Is(err, os.ErrPermission) {
		return fmt.Errorf("permission denied for privileged port %s: choose a port above 1023 for %s", port, key)
	}
	return fmt.Errorf("%s: cannot listen on %s: %w", key, address, err)
}
