package connect

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// contextFlag is the flag that selects a command's context.
const contextFlag = "context"

func (f *Flags) getenv() func(string) string {
	if f.Getenv != nil {
		return f.Getenv
	}
	return os.Getenv
}

func (f *Flags) path() string { return cmp.Or(f.Profiles, DefaultProfilePath()) }

// File reads the contexts file. Each context is one profile in it.
func (f *Flags) File() (*ProfileFile, error) { return ReadProfiles(f.path(), keys()) }

// Complete registers shell completion for context names.
func (f *Flags) Complete(c *cobra.Command) {
	if err := c.RegisterFlagCompletionFunc(contextFlag, f.CompleteProfile); err != nil {
		panic(err) // cannot happen: the flag exists and is registered once
	}
}

// CompleteProfile is a cobra completion function that returns the names of the contexts.
func (f *Flags) CompleteProfile(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	file, err := f.File()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return file.Names(), cobra.ShellCompDirectiveNoFileComp
}

// currentFile returns the path of the file that stores the name of the current context. It is separate from the contexts file, which
// users may share or keep under version control.
func (f *Flags) currentFile() string { return filepath.Join(filepath.Dir(f.path()), "current-context") }

// Current returns the name of the context that is used if nothing else selects an ensemble, or "" if there is none.
func (f *Flags) Current() (string, error) {
	if f.path() == "" {
		return "", nil
	}
	text, err := limited.ReadText(f.currentFile(), limited.Text)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}

// Use sets the current context. An empty name clears it.
func (f *Flags) Use(name string) error {
	if name == "" {
		if err := os.Remove(f.currentFile()); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	file, err := f.File()
	if err != nil {
		return err
	}
	if _, err := file.Find(name); err != nil {
		return err
	}
	return os.WriteFile(f.currentFile(), []byte(name+"\n"), 0o600)
}

// addUnnamed adds a context when no flag names one. It uses the context named by an environment variable or, if there is none, the
// current context. The current context is skipped if another setting already selects an ensemble.
func (r *resolver) addUnnamed(getenv func(string) string) error {
	for _, variable := range []string{"TROUPE_CONTEXT", "TROUPE_PROFILE"} {
		if name := getenv(variable); name != "" {
			if err := r.addContext(name); err != nil {
				return fmt.Errorf("%s: %w", variable, err)
			}
			return nil
		}
	}
	for _, name := range []string{server, admin} {
		if _, named := r.first(name); named || r.Named {
			return nil
		}
	}
	name, err := r.Current()
	if err != nil || name == "" {
		return err
	}
	if err := r.addContext(name); err != nil {
		return fmt.Errorf("current context: %w; select another one with troupe context use NAME", err)
	}
	r.c.Context.Current = true
	return nil
}

func (r *resolver) addContext(name string) error {
	file, err := r.File()
	if err != nil {
		return err
	}
	p, err := file.Find(name)
	if err != nil {
		return err
	}
	if r.c.Context, err = newContext(file.Path, p); err != nil {
		return err
	}
	r.sources = append(r.sources, fromProfile(file.Path, p))
	if HoldsSecrets(file) {
		r.checkReaders(file.Path, file.Mode)
	}
	return nil
}

// HoldsSecrets reports whether the contexts file contains secrets and should therefore not be readable by other users.
func HoldsSecrets(file *ProfileFile) bool {
	for _, p := range file.Profiles {
		for _, s := range p.Settings {
			if isSecret(s.Key) && s.Value != "" {
				return true
			}
		}
	}
	return false
}

// Other resolves the connection settings of a context other than the one that the flags select. The flags do not apply to it.
func (f *Flags) Other(name string) (*Connection, error) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	servers, port := set.String(server, "", ""), set.String(admin, "", "")
	other := Add(set, nil)
	other.Getenv, other.Profiles, other.Ask, other.Named, other.context = f.Getenv, f.Profiles, f.Ask, true, name
	to, err := other.Connection()
	if err != nil {
		return nil, err
	}
	if to.Servers, to.Admin = *servers, *port; to.Servers == "" {
		return nil, fmt.Errorf("context %s has no server setting", name)
	}
	return to, nil
}
