//go:build unix

package apply

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// mockSSH makes ssh return the result of an action without contacting a host.
func mockSSH(t *testing.T, result files) {
	t.Helper()
	archive, err := pack(result)
	if err != nil {
		t.Fatal(err)
	}
	output := bytes.NewBufferString(resultMark)
	if _, err := io.Copy(output, archive); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := "#!/bin/sh\ncat >/dev/null\ncat \"$0.out\"\n"
	for name, data := range (files{"ssh": []byte(script), "ssh.out": output.Bytes()}) {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// The check on a host passes serve itself, so it cannot find that the service does not.
func TestServiceMustPassServeAndTheConfiguration(t *testing.T) {
	for command, refused := range map[string]bool{
		"/usr/local/bin/mystage serve /etc/troupe/zoo.cfg": false,
		"/usr/local/bin/mystage /etc/troupe/zoo.cfg":       true,
		"/usr/bin/troupe serve /etc/other.cfg":             true,
	} {
		mockSSH(t, files{"command": []byte(command), "next-version": []byte("troupe 0.8.0\n")})
		err := (&host{}).inspect(t.Context(), &software{}, time.Minute)
		if (err != nil) != refused || (refused && !strings.Contains(fmt.Sprint(err), "systemctl cat troupe")) {
			t.Errorf("%s: %v", command, err)
		}
	}
}
