package connect

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// AddSettings registers the flags for a command that edits contexts: the flags that Add registers, plus a flag for each remaining
// context setting except passwords.
func AddSettings(set *pflag.FlagSet) *Flags {
	set.String(server, "", "servers and chroot: host:port[,host:port…][/chroot]")
	set.String(admin, "", "admin port of a server: [https://]host:port (default: the client ports, then port 8080)")
	set.String(timeout, "", "session timeout, for example 10s")
	set.Bool(protected, false, "require typing the context's name before deletions and bulk changes")
	set.Bool(readOnly, false, "reject all writes in this context")
	set.String(color, "", "color of the context's name in the prompt: "+strings.Join(Colors, ", ")+" (default for protected contexts: red)")
	f := Add(set, nil)
	for _, name := range []string{contextFlag, "client-configuration"} {
		set.Lookup(name).Hidden = true
	}
	return f
}

// Change applies change to the contexts file, preserving comments and order. The file is not written if change fails or the result is
// invalid.
func (f *Flags) Change(change func(*ProfileText) error) error {
	if f.path() == "" {
		return errors.New("cannot locate the contexts file: neither $XDG_CONFIG_HOME nor $HOME is set")
	}
	text, err := limited.ReadText(f.path(), limited.Text)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	t := ParseProfileText(text)
	if err := change(t); err != nil {
		return err
	}
	if err := f.Check(t); err != nil {
		return err
	}
	return t.Write(f.path())
}

// Check validates t as the contents of the contexts file.
func (f *Flags) Check(t *ProfileText) error {
	profiles, err := ParseProfiles(f.path(), t.Bytes(), keys())
	for _, p := range profiles {
		_, wrong := newContext(f.path(), &p)
		err = errors.Join(err, wrong)
	}
	return err
}

// Save stores the flags' settings in a context and removes the settings listed in unset. Relative paths are resolved against the
// working directory. The returned notes are warnings for the user, like Connection.Notes.
func (f *Flags) Save(name string, unset []string) (notes []string, err error) {
	err = f.Change(func(t *ProfileText) error {
		if err := t.Add(name); err != nil {
			return err
		}
		for _, key := range unset {
			if !slices.Contains(keys(), key) {
				return fmt.Errorf("--unset: unknown setting %q; valid settings: %s", key, strings.Join(keys(), ", "))
			}
			t.Set(name, key)
		}
		for _, key := range keys() {
			flag := f.set.Lookup(key)
			if flag == nil || !flag.Changed {
				continue
			}
			values := []string{flag.Value.String()}
			if several, ok := flag.Value.(*texts); ok {
				values = several.list
			}
			if i := slices.IndexFunc(table, func(r row) bool { return r.name == key }); i >= 0 && table[i].kind == path {
				var err error
				if values[0], err = filepath.Abs(values[0]); err != nil {
					return err
				}
			}
			for _, text := range values {
				if scheme, proof, _ := strings.Cut(text, ":"); key == auth && HoldsPassword(scheme, proof) {
					notes = append(notes, CommandLineNote("--auth"))
				}
			}
			t.Set(name, key, values...)
		}
		return nil
	})
	return notes, err
}

// Remove deletes a context.
func (f *Flags) Remove(name string) error {
	file, err := f.File()
	if err != nil {
		return err
	}
	if _, err := file.Find(name); err != nil {
		return err
	}
	current, err := f.Current()
	if err != nil {
		return err
	}
	if current == name {
		if err := f.Use(""); err != nil {
			return err
		}
	}
	return f.Change(func(t *ProfileText) error {
		t.Remove(name)
		return nil
	})
}

// Shown returns a setting's value for display, with secrets redacted.
func Shown(s Setting) string {
	if !isSecret(s.Key) || s.Value == "" {
		return s.Value
	}
	const hidden = "***"
	scheme, proof, ok := strings.Cut(s.Value, ":")
	switch {
	case s.Key != auth || !ok:
		return hidden
	case !HoldsPassword(scheme, proof):
		return s.Value
	case scheme == digestScheme:
		user, _, _ := strings.Cut(proof, ":")
		return scheme + ":" + user + ":" + hidden
	}
	return scheme + ":" + hidden
}

// Context returns the named context from file.
func (f *Flags) Context(file *ProfileFile, name string) (Context, error) {
	p, err := file.Find(name)
	if err != nil {
		return Context{}, err
	}
	return newContext(file.Path, p)
}
