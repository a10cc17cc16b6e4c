package main

import (
	"context"
	"errors"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/google/go-licenses/v2/licenses"
	"golang.org/x/mod/module"
)

const (
	ownModule = "github.com/troupekeeper/troupe"
	vendorDir = "server/feature/console/web/vendor"
	// rootsHeading describes data that has another license than the module that holds it.
	rootsHeading = "Mozilla's CA certificates, in golang.org/x/crypto/x509roots/fallback (MPL-2.0)"
)

var (
	noticeName = regexp.MustCompile(`^(?i:LICEN[CS]E|COPYING|NOTICE|PATENTS)(-\w+)?(\.txt|\.md)?$`)
	// allowed are the types of license that permit linking into a binary under the Apache License.
	allowed = []licenses.Type{licenses.Notice, licenses.Permissive, licenses.Unencumbered, licenses.Reciprocal}
)

// collector finds the files that must accompany the binary.
type collector struct {
	classifier  licenses.Classifier
	identified  sync.Map          // []licenses.License by path
	moduleCache string            // GOMODCACHE
	files       map[string]string // the path of each file, by its heading
}

func newCollector() (*collector, error) {
	classifier, err := licenses.NewClassifier()
	return &collector{classifier: classifier, files: map[string]string{}}, err
}

// Identify implements licenses.Classifier. It caches the results, because classification is slow and the platforms share most files.
func (c *collector) Identify(path string) ([]licenses.License, error) {
	cached, _ := c.identified.Load(path)
	if found, ok := cached.([]licenses.License); ok {
		return found, nil
	}
	found, err := c.classifier.Identify(path)
	if err == nil {
		c.identified.Store(path, found)
	}
	return found, err
}

func (c *collector) addAll(ctx context.Context) error {
	output, err := exec.CommandContext(ctx, "go", "env", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	// go-licenses recognizes the standard library by build.Default.GOROOT, which -trimpath leaves empty.
	build.Default.GOROOT, c.moduleCache, _ = strings.Cut(strings.TrimSpace(string(output)), "\n")
	for _, system := range []string{"linux", "darwin", "windows"} {
		for _, arch := range []string{"amd64", "arm64"} {
			if err := c.addPlatform(ctx, system, arch); err != nil {
				return fmt.Errorf("%s/%s: %w", system, arch, err)
			}
		}
	}
	c.files[rootsHeading] = "cmd/tools/cabundle/NOTICE"
	return errors.Join(c.addLicense("Troupe", "LICENSE"), c.addVendored(vendorDir), c.addRuntime())
}

// addRuntime adds Go's own license. Distributions remove its files from GOROOT, so they are read from a module that has the same ones.
func (c *collector) addRuntime() error {
	const component, source = "Go runtime and standard library", "golang.org/x/sys"
	for heading, path := range c.files {
		if strings.HasPrefix(heading, source+"@") && filepath.Base(path) == "PATENTS" {
			c.files[component+", PATENTS"] = path
			return c.addLicense(component, filepath.Join(filepath.Dir(path), "LICENSE"))
		}
	}
	return fmt.Errorf("find Go's license: the binary does not link %s", source)
}

// addLicense adds the license file of a component. It fails if the license is unknown or not allowed.
func (c *collector) addLicense(component, path string) error {
	found, err := c.Identify(path)
	if err != nil {
		return fmt.Errorf("read the license of %s: %w", component, err)
	}
	if len(found) == 0 {
		return fmt.Errorf("%s has no known license", component)
	}
	var names []string
	for _, license := range found {
		if !slices.Contains(allowed, license.Type) {
			return fmt.Errorf("%s has the license %s, which is not allowed in the binary", component, license.Name)
		}
		names = append(names, license.Name)
	}
	slices.Sort(names)
	c.files[component+" ("+strings.Join(names, ", ")+")"] = path
	return nil
}

// addVendored adds the console's libraries. Each file NAME.EXTENSION needs a file NAME.LICENSE next to it.
func (c *collector) addVendored(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		name, _, _ := strings.Cut(entry.Name(), ".")
		err = errors.Join(err, c.addLicense("Web console: "+name, filepath.Join(dir, name+".LICENSE")))
	}
	return err
}

func (c *collector) addPlatform(ctx context.Context, system, arch string) error {
	if err := errors.Join(os.Setenv("GOOS", system), os.Setenv("GOARCH", arch), os.Setenv("CGO_ENABLED", "0")); err != nil {
		return err
	}
	libraries, err := licenses.Libraries(ctx, c, false, []string{ownModule}, "./cmd/troupe")
	for _, library := range libraries {
		err = errors.Join(err, c.addLibrary(library))
	}
	return err
}

// addLibrary adds the license that go-licenses has chosen for some packages, and all further notices up to the root of their module.
func (c *collector) addLibrary(library *licenses.Library) error {
	license := library.LicenseFile
	if !c.inModule(license) {
		return fmt.Errorf("%s has no known license in the module cache", library.Name())
	}
	err := c.addLicense(c.name(license), license)
	for dir := filepath.Dir(license); c.inModule(dir) && err == nil; dir = filepath.Dir(dir) {
		var entries []os.DirEntry
		entries, err = os.ReadDir(dir)
		for _, entry := range entries {
			if noticeName.MatchString(entry.Name()) && !entry.IsDir() {
				err = errors.Join(err, c.addNotice(filepath.Join(dir, entry.Name())))
			}
		}
	}
	if slices.ContainsFunc(library.Packages, func(p string) bool { return strings.HasPrefix(p, "golang.org/x/image/font/gofont/") }) {
		err = errors.Join(err, c.addLicense("Go fonts", filepath.Join(filepath.Dir(license), "font/gofont/ttfs/README")))
	}
	return err
}

// addNotice adds a file of a module that may or may not be a license.
func (c *collector) addNotice(path string) error {
	found, err := c.Identify(path)
	if len(found) > 0 {
		return c.addLicense(c.name(path), path)
	}
	c.files[c.name(path)] = path
	return err
}

func (c *collector) inModule(path string) bool {
	relative, ok := strings.CutPrefix(path, c.moduleCache)
	return ok && strings.Contains(relative, "@")
}

// name returns MODULE@VERSION/FILE for a path in the module cache.
func (c *collector) name(path string) string {
	name, rest, _ := strings.Cut(filepath.ToSlash(path[len(c.moduleCache)+1:]), "@")
	if unescaped, err := module.UnescapePath(name); err == nil {
		name = unescaped
	}
	return name + "@" + rest
}
