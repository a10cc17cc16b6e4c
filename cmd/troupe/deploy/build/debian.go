package main

import (
	"crypto/md5" //nolint:gosec // the format of Debian's packages wants it, as a check for damage
	"embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// scripts holds the maintainer scripts and the copyright file.
//
//go:embed debian
var scripts embed.FS

// debian writes a Debian package with the binary, a systemd unit, a configuration file that upgrades preserve, shell completion and a
// man page.
func (r *release) debian(w io.Writer, arch string, program []byte, text map[string]string) error {
	files, err := r.debianFiles(program, text)
	if err != nil {
		return err
	}
	data, err := tarOf("./", files, r.made)
	if err != nil {
		return err
	}
	control, err := r.debianControl(arch, files)
	if err != nil {
		return err
	}
	parts := []entry{{name: "debian-binary", mode: 0o644, content: []byte("2.0\n")}}
	for _, part := range []entry{{name: "control.tar.gz", content: control}, {name: "data.tar.gz", content: data}} {
		if part.content, err = gzipped(part.content); err != nil {
			return err
		}
		part.mode = 0o644
		parts = append(parts, part)
	}
	return writeAr(w, parts, r.made)
}

func (r *release) debianFiles(program []byte, text map[string]string) ([]entry, error) {
	read := func(name string) (string, error) {
		content, err := os.ReadFile(filepath.Join(r.root, "cmd/troupe/deploy", name))
		return string(content), err
	}
	unit, err := read("troupe.service")
	if err != nil {
		return nil, err
	}
	conf, err := read("zoo.cfg")
	if err != nil {
		return nil, err
	}
	copyright, err := scripts.ReadFile("debian/copyright")
	if err != nil {
		return nil, err
	}
	changes, err := gzipped([]byte(fmt.Sprintf("troupe (%s) stable; urgency=medium\n\n"+
		"  * https://github.com/troupekeeper/troupe/blob/main/CHANGELOG.md\n\n -- %s  %s\n",
		r.version, maintainer, r.made.Format("Mon, 02 Jan 2006 15:04:05 -0700"))))
	if err != nil {
		return nil, err
	}
	manual, err := gzipped([]byte(manualPage(r.version, text["help"])))
	if err != nil {
		return nil, err
	}
	file := func(name, content string) entry { return entry{name: name, mode: 0o644, content: []byte(content)} }
	return []entry{
		{name: "usr/bin/troupe", mode: 0o755, content: program},
		file("usr/lib/systemd/system/troupe.service", debianUnit(unit)),
		file("etc/troupe/zoo.cfg", conf),
		file("usr/share/bash-completion/completions/troupe", text["completion bash"]),
		file("usr/share/zsh/vendor-completions/_troupe", text["completion zsh"]),
		file("usr/share/fish/vendor_completions.d/troupe.fish", text["completion fish"]),
		{name: "usr/share/man/man1/troupe.1.gz", mode: 0o644, content: manual},
		{name: "usr/share/doc/troupe/changelog.gz", mode: 0o644, content: changes},
		// The binary is static so that it runs on every distribution and release.
		file("usr/share/lintian/overrides/troupe", "troupe: statically-linked-binary [usr/bin/troupe]\n"),
		{name: "usr/share/doc/troupe/copyright", mode: 0o644, content: copyright},
	}, nil
}

// debianUnit adapts the systemd unit to the package's paths and user, and removes the comment about manual installation.
func debianUnit(unit string) string {
	_, unit, _ = strings.Cut(unit, "\n[Unit]\n")
	paths := strings.NewReplacer("/usr/local/bin/troupe", "/usr/bin/troupe", "DynamicUser=yes\n", "User=troupe\nGroup=troupe\n")
	return "[Unit]\n" + paths.Replace(unit)
}

const maintainer = "Troupe maintainers <maintainers@troupekeeper.example>"

// debianControl returns the package's control archive.
func (r *release) debianControl(arch string, files []entry) ([]byte, error) {
	size, sums := 0, ""
	for _, f := range files {
		size += (len(f.content) + 1023) / 1024
		sums += fmt.Sprintf("%x  %s\n", md5.Sum(f.content), f.name) //nolint:gosec // dpkg requires MD5
	}
	control := fmt.Sprintf(`Package: troupe
Version: %s
Architecture: %s
Maintainer: %s
Installed-Size: %d
Depends: adduser, init-system-helpers (>= 1.54~)
Section: net
Priority: optional
Homepage: https://github.com/troupekeeper/troupe
Description: ZooKeeper-compatible coordination service
 Troupe stores locks, elections, configuration and membership for distributed
 systems. ZooKeeper's clients, recipes and zoo.cfg work with it unchanged.
 .
 Upgrading this package does not restart the server. Run troupe roll for a
 rolling restart of the ensemble onto the new version.
`, r.version, arch, maintainer, size)
	parts := []entry{
		{name: "control", mode: 0o644, content: []byte(control)}, {name: "conffiles", mode: 0o644, content: []byte("/etc/troupe/zoo.cfg\n")},
		{name: "md5sums", mode: 0o644, content: []byte(sums)},
	}
	for _, name := range []string{"postinst", "prerm", "postrm"} {
		script, err := scripts.ReadFile("debian/" + name)
		if err != nil {
			return nil, err
		}
		parts = append(parts, entry{name: name, mode: 0o755, content: script})
	}
	return tarOf("./", parts, r.made)
}

// manualPage formats the output of troupe help as a man page.
func manualPage(version, help string) string {
	text := strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(help)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}
	return ".TH TROUPE 1 \"\" \"troupe " + version + "\"\n.SH NAME\ntroupe \\- ZooKeeper-compatible coordination service\n" +
		".SH SYNOPSIS\n.B troupe\n.I command\n.RI [ arguments ]\n.SH DESCRIPTION\n.nf\n" + strings.Join(lines, "\n") + "\n.fi\n"
}
