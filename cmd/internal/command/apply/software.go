package apply

import (
	"bytes"
	"debug/buildinfo"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const (
	maxSoftwareBytes = 1 << 30
	packagedProgram  = "/usr/bin/troupe"
	troupeModule     = "github.com/troupekeeper/troupe"
)

// software is what the flags ask to install, in addition to the files of the directory.
type software struct {
	packagePath  string
	binaryPath   string
	removeBinary bool

	packageFile []byte
	binaryFile  []byte
}

// load reads the files once, so that all hosts get the same contents.
func (s *software) load() (err error) {
	if s.removeBinary && s.binaryPath != "" {
		return cmdline.Usagef("--binary and --remove-binary are mutually exclusive")
	}
	if s.packagePath != "" {
		if kind := filepath.Ext(s.packagePath); kind != ".deb" && kind != ".rpm" {
			return cmdline.Usagef("invalid --package %s: expected a name that ends in .deb or .rpm; for a binary, pass --binary", s.packagePath)
		}
		if s.packageFile, err = limited.ReadFile(s.packagePath, maxSoftwareBytes); err != nil {
			return cmdline.Usagef("--package: %w", err)
		}
	}
	if s.binaryPath != "" {
		if s.binaryFile, err = limited.ReadFile(s.binaryPath, maxSoftwareBytes); err == nil {
			err = checkBinary(s.binaryPath, s.binaryFile)
		}
		if err != nil {
			return cmdline.Usagef("--binary: %w", err)
		}
	}
	return nil
}

// checkBinary refuses a file that the hosts should not even run for a check.
func checkBinary(name string, file []byte) error {
	info, err := buildinfo.Read(bytes.NewReader(file))
	isTroupe := func(m *debug.Module) bool { return m.Path == troupeModule }
	switch {
	case err != nil || (!isTroupe(&info.Main) && !slices.ContainsFunc(info.Deps, isTroupe)):
		return fmt.Errorf("%s is not a build of Troupe", name)
	case !slices.Contains(info.Settings, debug.BuildSetting{Key: "GOOS", Value: "linux"}):
		return fmt.Errorf("%s is not for Linux: build it with CGO_ENABLED=0 GOOS=linux", name)
	}
	return nil
}

// A selection is a subset of the software.
type selection struct{ installPackage, installBinary, removeBinary bool }

func (s *software) all() selection {
	return selection{installPackage: s.packagePath != "", installBinary: s.binaryPath != "", removeBinary: s.removeBinary}
}

// addTo adds the selected software to the input of host.sh.
func (s *software) addTo(input files, selected selection) {
	if selected.installPackage {
		input["package"+filepath.Ext(s.packagePath)] = s.packageFile
	}
	if selected.installBinary {
		input["binary"] = s.binaryFile
	}
	if selected.removeBinary {
		input["remove-binary"] = nil
	}
}

// names returns the selected software, as a report of its installation names it.
func (s selection) names() (list []string) {
	if s.installPackage {
		list = append(list, "the package")
	}
	if s.installBinary {
		list = append(list, "the binary")
	}
	return list
}
