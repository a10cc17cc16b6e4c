package operate

import (
	"cmp"
	"context"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// Shell describes the shell in which a command runs. A nil *Shell means that the command runs by itself.
type Shell struct {
	Port      adminport.Options // the servers, and an HTTP client with the shell's login
	Secure    bool              // TLS is configured
	Context   connect.Context
	Login     string                       // the flags for TLS and credentials that suggested commands repeat
	Confirmed []string                     // protected contexts named with --confirm
	Chroot    string                       // "" if there is none
	Answer    func(question string) string // prompts the user; nil in a script
}

type key struct{}

// WithShell returns a context that carries s.
func WithShell(ctx context.Context, s *Shell) context.Context {
	return context.WithValue(ctx, key{}, s)
}

// ShellOf returns the shell that ctx carries, or nil. The context may be nil, as it is for a command that has not been executed.
func ShellOf(ctx context.Context) *Shell {
	if ctx == nil {
		return nil
	}
	s, _ := ctx.Value(key{}).(*Shell)
	return s
}

type loginKey struct{ context string }

// WithLogin returns a context that carries the shell's flags for TLS and credentials. They apply while the shell uses the named context,
// which is "" if it has started without one. The parent may be nil.
func WithLogin(ctx context.Context, name, flags string) context.Context {
	return context.WithValue(cmp.Or(ctx, context.Background()), loginKey{name}, flags)
}

// LoginOf returns the flags that WithLogin has stored for a named context, or "".
func LoginOf(ctx context.Context, name string) string {
	flags, _ := ctx.Value(loginKey{name}).(string)
	return flags
}

// ServerPath puts an absolute path below the shell's chroot. An empty path stays empty.
func (s *Shell) ServerPath(path string) string {
	if s == nil || s.Chroot == "" || path == "" {
		return path
	}
	if path == messages.RootPath {
		return s.Chroot
	}
	return s.Chroot + path
}

// ClientPath removes the shell's chroot from a path that a server has sent.
func (s *Shell) ClientPath(path string) string {
	if s == nil || s.Chroot == "" || !messages.HasPathPrefix(path, s.Chroot) {
		return path
	}
	return cmp.Or(strings.TrimPrefix(path, s.Chroot), messages.RootPath)
}
