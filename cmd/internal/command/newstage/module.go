package newstage

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/troupekeeper/troupe/persistence/limited"
)

//go:embed templates/*.tmpl
var templates embed.FS

// writeModule creates the module in dir, which must be new or empty. After a failure, it removes the files that it has created.
func writeModule(dir, name string, src source) error {
	files, err := render(name, src)
	if err != nil {
		return err
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return fmt.Errorf("cannot create the module: the directory %s already exists and is not empty; choose another name or --dir", dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the module: %w; choose another name or --dir", err)
	}
	var created []string
	for _, file := range slices.Sorted(maps.Keys(files)) {
		f, err := os.OpenFile(filepath.Join(dir, file), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err == nil {
			created = append(created, f.Name())
			_, err = f.Write(files[file])
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			for _, path := range created {
				_ = os.Remove(path) // the first error is the one to report
			}
			return fmt.Errorf("cannot create the module: %w", err)
		}
	}
	return nil
}

// render returns the module's files by name.
func render(name string, src source) (map[string][]byte, error) {
	mod, modErr := limited.ReadFile(filepath.Join(src.dir, "go.mod"), limited.Text)
	sum, sumErr := limited.ReadFile(filepath.Join(src.dir, "go.sum"), limited.Text)
	if err := errors.Join(modErr, sumErr); err != nil {
		return nil, fmt.Errorf("cannot read Troupe's source code: %w", err)
	}
	files := map[string][]byte{"go.mod": []byte(goMod(string(mod), name, src)), "go.sum": append(sum, src.sums...)}
	paths, _ := fs.Glob(templates, "templates/*.tmpl") // the pattern is valid
	for _, path := range paths {
		var text bytes.Buffer
		// The default delimiters occur in Go's composite literals.
		t := template.Must(template.New(filepath.Base(path)).Delims("<%", "%>").ParseFS(templates, path))
		if err := t.Execute(&text, name); err != nil {
			return nil, fmt.Errorf("cannot render %s: %w", path, err)
		}
		files[strings.Replace(strings.TrimSuffix(filepath.Base(path), ".tmpl"), "gitignore", ".gitignore", 1)] = text.Bytes()
	}
	return files, nil
}

// directRequirement matches a line of a require block that has no comment.
var directRequirement = regexp.MustCompile(`(?m)^\t\S+ v\S+$`)

// goMod derives the new module's go.mod from Troupe's.
func goMod(troupes, name string, src source) string {
	text := moduleLine.ReplaceAllLiteralString(strings.ReplaceAll(troupes, "\r\n", "\n"), "module example.com/"+name+"\n")
	text = directRequirement.ReplaceAllStringFunc(text, func(line string) string {
		if strings.Contains(line, "/protoactor-go ") {
			return line
		}
		return line + " // indirect"
	})
	if src.version != "" {
		return fmt.Sprintf("%s\nrequire %s %s\n", text, troupeModule, src.version)
	}
	dir := src.dir
	if !plainWord.MatchString(dir) {
		dir = strconv.Quote(dir)
	}
	return fmt.Sprintf("%s\nrequire %s v0.0.0\n\nreplace %[2]s => %s\n", text, troupeModule, dir)
}
