package stages

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
)

func TestAuditTimeIsAcceptedAsInput(t *testing.T) {
	at := time.UnixMilli(1800000000123).In(time.FixedZone("JST", 9*3600))
	text, _, _ := strings.Cut(string(appendStamp(nil, at)), " INFO")
	if got, err := notation.Past(text, at); err != nil || !got.Equal(at) {
		t.Errorf("%s is read as %v: %v", text, got, err)
	}
}
