package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// databaseDir is the subdirectory of dataDir and dataLogDir that holds ZooKeeper's files.
const databaseDir = "version-2"

// configure locates the data and loads the configuration of the server that will use it.
func (i *importRun) configure() ([]config.Warning, error) {
	info, err := os.Stat(i.source)
	if err != nil {
		return nil, err
	}
	dir := filepath.Clean(i.source)
	if userfile.IsStream(i.source) {
		return nil, fmt.Errorf("%s is a pipe or device: specify the data directory, or the zoo.cfg that the server will start with", i.source)
	}
	if err := keeperfiles.Check(disk.OSFS{}, i.source); err != nil {
		return nil, err
	}
	if !info.IsDir() {
		warnings, err := i.load(i.source)
		if err != nil {
			err = cmp.Or(i.checkText(), err)
		}
		return warnings, err
	}
	if filepath.Base(dir) == databaseDir {
		dir = filepath.Dir(dir)
	}
	if own := filepath.Join(dir, "zoo.cfg"); !exists(filepath.Join(dir, databaseDir)) && exists(own) {
		return i.load(own)
	}
	i.conf, _, err = config.Load("", nil, map[string]string{"dataDir": dir})
	i.member = exists(filepath.Join(dir, "myid"))
	return nil, err
}

// checkText returns an error if the supposed zoo.cfg has another format, such as that of a snapshot. The error says how to read it.
func (i *importRun) checkText() error {
	in, err := userfile.Source{Name: i.file}.Open(i.cmd.Context(), userfile.Text)
	if err == nil {
		in.Close()
	}
	return err
}

// load reads a zoo.cfg. Relative paths are resolved against the working directory, as a server would do. If no data is found there,
// load resolves them against the directory that contains zoo.cfg, because most servers are started from that directory.
func (i *importRun) load(file string) (warnings []config.Warning, err error) {
	file, err = filepath.Abs(file)
	if err != nil {
		return nil, err
	}
	i.file = file
	i.conf, warnings, err = operate.LoadConfig(file, nil, nil)
	if err != nil || !exists(filepath.Join(i.conf.Data.Dir, databaseDir)) {
		if err := os.Chdir(filepath.Dir(file)); err != nil {
			return nil, err
		}
		i.moved = true
		i.conf, warnings, err = operate.LoadConfig(file, nil, nil)
	}
	if err == nil {
		i.member = i.conf.Ensemble.Distributed()
	}
	return warnings, err
}

// serve returns the shell command that starts the server.
func (i *importRun) serve() string {
	switch {
	case i.moved:
		return "cd " + text.ShellWord(filepath.Dir(i.file)) + " && troupe serve " + text.ShellWord(filepath.Base(i.file))
	case i.file != "":
		return "troupe serve " + text.ShellWord(i.file)
	case i.member:
		return "troupe serve zoo.cfg, with the zoo.cfg of this member"
	}
	return "troupe serve --data-dir " + text.ShellWord(absolute(i.conf.Data.Dir))
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// checkPort verifies that ZooKeeper is not running on the data, by checking that its configured client port is free.
func (i *importRun) checkPort() error {
	if i.file == "" || i.conf.Client.Port <= 0 {
		return nil
	}
	address := net.JoinHostPort(i.conf.Client.Address, strconv.Itoa(i.conf.Client.Port))
	l, err := net.Listen("tcp", address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("a server is running at %s, the client port in %s: stop it first, or preview the import with "+
			"--dry-run", address, i.file)
	}
	if err == nil {
		err = l.Close()
	}
	if errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EACCES) {
		return nil // the directory was copied from another machine, or the port is privileged
	}
	return err
}
