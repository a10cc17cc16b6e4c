package status

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/internal/access"
)

func TestBundlesOmitTheTextSettingsOfCustomStages(t *testing.T) {
	spec := custom.Spec{ID: "seal", Keys: []custom.Key{{Name: "key"}, {Name: "bytes", Kind: custom.KeyWhole, Default: "1"}}}
	active, err := spec.Configure(map[string]string{"key": `s3<"cret`})
	if err != nil {
		t.Fatal(err)
	}
	const harmless = "stages=seal\nstage.seal.bytes=5\nstage.seal.policy=pass\nstage.audit.file=audit.log\n"
	for _, c := range [][3]string{
		{"zoo.cfg", harmless, harmless},
		{"zoo.cfg", "stage.seal.key = a\\\n  b\ntickTime=1", "stage.seal.key = ***\ntickTime=1"},
		{"zoo.cfg", "#stage.seal.key old\nstage.unknown.k:x", "#stage.seal.key ***\nstage.unknown.k:***"},
		{"zoo.cfg", "# TROUPE_STAGE_SEAL_BYTES=1 TROUPE_STAGE_SEAL_KEY=x", "# TROUPE_STAGE_SEAL_BYTES=1 TROUPE_STAGE_SEAL_KEY=***"},
		{"log.txt", `cannot use s3<"cret or "s3<\"cret"`, `cannot use *** or "***"`},
		{"status.json", `{"a": "s3\u003c\"cret", "b": ["stage.seal.key = \"x\""]}`, `{"a": "***", "b": ["stage.seal.key = ***"]}`},
	} {
		if got := withoutStageSettings(access.SecretsOfAll([]custom.Active{active}), "server-1/"+c[0], []byte(c[1])); string(got) != c[2] {
			t.Errorf("got %q, want %q", got, c[2])
		}
	}
}
