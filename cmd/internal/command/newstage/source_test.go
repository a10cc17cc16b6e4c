//go:build full

package newstage

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestInstalledVersion downloads a version from a module proxy that is a local directory.
func TestInstalledVersion(t *testing.T) {
	const mod = "module " + troupeModule + "\n"
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, text := range map[string]string{"go.mod": mod, "go.sum": ""} {
		w, err := z.Create(troupeModule + "@v1.2.3/" + name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	proxy := t.TempDir()
	base := filepath.Join(proxy, troupeModule, "@v", "v1.2.3")
	if err := errors.Join(z.Close(), os.MkdirAll(filepath.Dir(base), 0o700), os.WriteFile(base+".zip", archive.Bytes(), 0o600),
		os.WriteFile(base+".mod", []byte(mod), 0o600), os.WriteFile(base+".info", []byte(`{"Version":"v1.2.3"}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GONOPROXY": "none", "GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw",
	} {
		t.Setenv(name, value)
	}
	src, err := findSource(t.Context(), "", origin{version: "v1.2.3"})
	if err != nil {
		t.Fatal(err)
	}
	files, err := render("mystage", src)
	if err != nil || strings.Count(string(files["go.sum"]), " h1:") != 2 || strings.Contains(string(files["go.mod"]), "replace") {
		t.Errorf("%v\n%s\n%s", err, files["go.mod"], files["go.sum"])
	}
	if _, err := findSource(t.Context(), "", origin{version: "v1.2.4"}); err == nil || !strings.Contains(err.Error(), "--source") {
		t.Errorf("an unpublished version: got %v, want an error that names --source", err)
	}
}
