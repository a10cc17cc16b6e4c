package command

import (
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// codecBuildName is the file name under which the test binary is codecBuild.
const codecBuildName = "codec-build"

var codecBuild = Program{Custom: true, Stages: []custom.Spec{custom.Codec{
	ID: "hex", Path: "/secret",
	New: func(*custom.Env) (encode, decode custom.Transform, err error) {
		encode = func(_ string, data []byte) ([]byte, error) { return hex.AppendEncode([]byte("0x"), data), nil }
		decode = func(_ string, data []byte) ([]byte, error) {
			if digits, ok := strings.CutPrefix(string(data), "0x"); ok {
				return hex.DecodeString(digits)
			}
			return data, nil
		}
		return encode, decode, nil
	},
}.Spec()}}

// TestRollKeepsACodec rolls an ensemble onto a build with a codec, and cannot roll it back until the codec is retired.
func TestRollKeepsACodec(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), codecBuildName)
	installProgram(t, program, servertest.Binary(t))
	e := servertest.Start(t, servertest.Options{Voters: 3, Program: servertest.TroupeAt(program)})
	run := func(args ...string) cmdtest.Result {
		return cmdtest.Self(t, append(args, "--admin", e.Members[0].AdminAddress(), "--yes")...).Run()
	}
	create := func(path string) {
		t.Helper()
		c := e.Connect()
		servertest.Eventually(t, "the leader accepts "+path, func() bool { // it polls the voters for a new codec
			_, err := c.Create(t.Context(), path, []byte("plain"), client.Persistent)
			return err == nil
		})
	}
	reads := func(m *servertest.Member, path, want string) {
		t.Helper()
		c := m.Connect()
		err := c.Sync(t.Context(), "/")
		data, _, getErr := c.Get(t.Context(), path)
		if got := fmt.Sprintf("%s %v", data, errors.Join(err, getErr)); !strings.Contains(got, want) {
			t.Errorf("%v returns %q for %s, want %q", m, got, path, want)
		}
	}

	create("/secret")
	installProgram(t, program, cmdtest.Executable(t))
	if r := run("roll"); r.Code != 0 {
		t.Fatal(r)
	}
	create("/secret/a")

	installProgram(t, program, servertest.Binary(t))
	if r := run("roll", "--force"); r.Code == 0 || !strings.Contains(r.Stderr, "codec hex") || !strings.Contains(r.Stderr, "0 of 3") {
		t.Fatal(r)
	}
	for _, m := range e.Members {
		reads(m, "/secret", "plain <nil>")
		reads(m, "/secret/a", "plain <nil>")
	}

	replaced := e.Members[1]
	replaced.Restart() // as a service manager does, without a check
	e.AwaitServing()
	reads(replaced, "/secret/a", "stored by the codec hex")
	if r := run("codec", "retire", "other"); r.Code == 0 || !strings.Contains(r.Stderr, `"hex"`) {
		t.Error(r)
	}
	if r := run("codec", "retire", "hex"); r.Code != 0 {
		t.Fatal(r)
	}
	reads(replaced, "/secret/a", "0x706c61696e <nil>")
}
