package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// MembershipFiles keeps the configuration files in step with the membership, so that a server finds at its next start
// whom to talk to. It waits for the disk: only who has a goroutine to itself may call it. A failure costs the files, not
// the membership, which is part of the replicated state.
type MembershipFiles struct {
	fs     disk.FS
	config string
	self   messages.ServerID
	client Client
	from   *sources
	mode   func(like, name string) error // gives a file the permissions of another one
}

// ErrNoMembershipFile tells that a server's members do not stand in files that it may change.
var ErrNoMembershipFile = errors.New("the ensemble's membership is not defined in a configuration file")

// NewMembershipFiles takes charge of the files that a configuration was read from. The error is ErrNoMembershipFile if
// there is none, or if variables or flags name the members: those would contradict a file at the next start.
func NewMembershipFiles(c *Config, fsys disk.FS) (*MembershipFiles, error) {
	if c.File == "" || c.Join.Joined {
		return nil, ErrNoMembershipFile
	}
	for name, origin := range c.origins {
		if (isMembershipKey(name) || name == "dynamicConfigFile") && origin.kind != originFile {
			return nil, fmt.Errorf("%w: %s is set by %s", ErrNoMembershipFile, name, origin)
		}
	}
	file, err := filepath.Abs(c.File)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrNoMembershipFile, c.File, err)
	}
	f := &MembershipFiles{
		fs: fsys, config: file, self: messages.ServerID(c.Ensemble.MyID), client: c.Client, from: c.from,
		mode: func(string, string) error { return nil },
	}
	if _, real := fsys.(disk.OSFS); real {
		f.mode = copyMode
	}
	return f, nil
}

// copyMode keeps a file as readable as it was.
func copyMode(like, name string) error {
	info, err := os.Stat(like)
	if err != nil {
		return err
	}
	return os.Chmod(name, info.Mode().Perm())
}

// Propose writes a membership that is proposed to <zoo.cfg>.dynamic.next. When it returns the file is durable.
func (f *MembershipFiles) Propose(m messages.Membership) error {
	return f.apply(planProposal(f.config, m))
}

// Withdraw removes that file, as the proposal has failed.
func (f *MembershipFiles) Withdraw() error {
	return f.apply([]fileChange{{path: nextName(f.config), remove: true}})
}

// Activate writes <zoo.cfg>.dynamic.<version> and lets the main file name it, for a membership that is in effect; the
// file of the proposal is removed. The first time the main file is copied to <zoo.cfg>.bak. After a crash the files lead to
// the membership before or to this one, and calling it again completes them.
func (f *MembershipFiles) Activate(m messages.Membership) error {
	s := staticSide{path: f.config, self: f.self, client: f.client}
	var err error
	if s.text, err = f.read(f.config); err != nil {
		return fmt.Errorf("save membership version %x: %w", uint64(m.Version), err)
	}
	if _, err := f.fs.Stat(backupName(f.config)); err == nil {
		s.backup = true
	}
	changes, err := planActivation(s, m)
	if err == nil {
		err = f.checkLoads(changes)
	}
	if err != nil {
		return fmt.Errorf("save membership version %x: %w", uint64(m.Version), err)
	}
	return f.apply(changes)
}

// checkLoads returns an error if the changes rewrite the main file to one that the next start would refuse. That file may have been
// replaced since this server has read it, for example by one with "join".
func (f *MembershipFiles) checkLoads(changes []fileChange) error {
	texts := map[string][]byte{}
	for _, c := range changes {
		if !c.remove {
			texts[c.path] = []byte(c.text)
		}
	}
	if f.from == nil || texts[f.config] == nil {
		return nil
	}
	in := *f.from
	in.text = texts[f.config]
	in.readFile = func(name string) ([]byte, error) {
		if text, changed := texts[name]; changed {
			return text, nil
		}
		return f.from.readFile(name)
	}
	if _, _, err := load(in); err != nil {
		return fmt.Errorf("%s is left unchanged, because it would be invalid with dynamicConfigFile: %w", f.config, err)
	}
	return nil
}

func (f *MembershipFiles) apply(changes []fileChange) error {
	for _, c := range changes {
		var err error
		if c.remove {
			err = f.remove(c.path)
		} else {
			err = f.write(c)
		}
		if err != nil {
			return fmt.Errorf("save membership to %s: %w", c.path, err)
		}
	}
	return nil
}

// remove deletes a file that may be there. That it is gone is durable then.
func (f *MembershipFiles) remove(name string) error {
	err := f.fs.Remove(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = f.fs.SyncDir(path.Dir(name))
	}
	return err
}

// write puts a file in its place, whole and durable, unless it is there already.
func (f *MembershipFiles) write(c fileChange) error {
	if present, err := f.read(c.path); err == nil && string(present) == c.text {
		return f.fs.SyncDir(path.Dir(c.path)) // it may have been written by one who had no time for that
	}
	temp := c.path + ".tmp"
	if err := f.fs.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := f.fill(temp, c.text); err != nil {
		_ = f.fs.Remove(temp)
		return err
	}
	if err := f.fs.Rename(temp, c.path); err != nil {
		_ = f.fs.Remove(temp)
		return err
	}
	return f.fs.SyncDir(path.Dir(c.path))
}

func (f *MembershipFiles) fill(name, text string) (err error) {
	file, err := f.fs.Create(name)
	if err != nil {
		return err
	}
	defer func() {
		if closed := file.Close(); err == nil {
			err = closed
		}
	}()
	if err := f.mode(f.config, name); err != nil {
		return err
	}
	if _, err := io.WriteString(file, text); err != nil {
		return err
	}
	return file.Sync()
}

// read reads a whole file of the size that configurations have.
func (f *MembershipFiles) read(name string) ([]byte, error) {
	return disk.ReadSmallFile(f.fs, name, fileMax)
}
