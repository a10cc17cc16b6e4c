//go:debug fips140=only

package fips

import (
	"crypto/fips140"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command"
)

const mode = "FIPS 140-only mode"

func TestMain(m *testing.M) {
	cmdtest.Main(m, command.Program{Manual: os.DirFS("../../troupe/manual"), Alerts: "groups: []\n"}.Run)
}

func wantForbidden(t *testing.T, subject string, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), mode) {
		t.Errorf("%s: got %v, want an error that names %s", subject, err, mode)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestModeIsEnforced(t *testing.T) {
	if !fips140.Enforced() {
		t.Error("the environment variable GODEBUG overrides the mode of these tests")
	}
}

func TestEveryUseOfAForbiddenAlgorithmIsKnown(t *testing.T) {
	slowtest.Mark(t)
	const own = "github.com/troupekeeper/troupe/"
	known := map[string]string{ // each path also covers the packages below it
		own + "actors/auth":                        "TestPasswordLoginsFail, TestDigestsWithSHA256Work",
		own + "actors/security/sasl/digestmd5":     "TestPasswordLoginsFail",
		own + "actors/security/tlsconfig/keystore": "TestKeystores",
		own + "persistence/bucket":                 "TestS3Works",
		"github.com/aws":                           "TestS3Works",
		"crypto/tls":                               "it negotiates only approved algorithms",
		"crypto/x509":                              "TestSignaturesWithSHA1AreRejected, TestKeystores",
		"golang.org/x/crypto/ocsp":                 "TestOCSPFails",
		"github.com/pavlo-v-chernykh/keystore-go":  "TestKeystores",
		"software.sslmate.com/src/go-pkcs12":       "TestCommands",
		"github.com/jcmturner/gokrb5":              "TestFIPSMode in the package gssapi",
		"github.com/lithammer/shortuuid":           "the actor library creates only random ids",
		"github.com/google/uuid":                   "the actor library creates only random ids",
	}
	forbidden := []string{"crypto/sha1", "crypto/md5", "crypto/des", "crypto/rc4", "crypto/dsa"}
	out, err := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`, own+"cmd/troupe").Output()
	must(t, err)
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		listed := false
		for path := range known {
			listed = listed || strings.HasPrefix(words[0]+"/", path+"/")
		}
		for _, imported := range words[1:] {
			if slices.Contains(forbidden, imported) && !listed {
				t.Errorf("%s imports %s, which panics in %s: return an error instead, test that, and list it here", words[0], imported, mode)
			}
		}
	}
}
