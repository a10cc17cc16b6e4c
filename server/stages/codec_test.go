package stages_test

import (
	"encoding/hex"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/stages"
)

// hexCodec encodes the whole tree. It cannot decode while down is set.
func hexCodec(down *atomic.Bool) custom.Spec {
	encode := func(_ string, data []byte) ([]byte, error) { return hex.AppendEncode(nil, data), nil }
	decode := func(_ string, data []byte) ([]byte, error) {
		if down.Load() {
			return nil, errors.New("the key service is down")
		}
		return hex.AppendDecode(nil, data)
	}
	return custom.Codec{ID: "hex", New: func(*custom.Env) (_, _ custom.Transform, _ error) { return encode, decode, nil }}.Spec()
}

func TestSchemaChecksEncodedValues(t *testing.T) {
	var down atomic.Bool
	s := stagetest.New(t, stagetest.Options{}, stages.Schema(), hexCodec(&down))
	c := withIntegerRule(t, s.Connect())
	wantCode(t, c.Set("/a", "-2"), accepted)
	wantCode(t, c.Set("/a", `"x"`), invalid)
	if err := s.Rebuild(); err != nil {
		t.Fatal(err)
	}
	c = s.Connect()
	down.Store(true)
	wantCode(t, c.Set("/a", `"x"`), invalid) // the schema cannot be loaded
	down.Store(false)
	wantCode(t, c.Set("/a", `"x"`), invalid)
	wantCode(t, c.Set("/a", "-3"), accepted)
}

func TestReasonsAboutEncodedValuesAreNotLogged(t *testing.T) {
	for path, logged := range map[string]bool{"/a": false, "/other": true} {
		var log strings.Builder
		o := stagetest.Options{Log: &log, StageSettings: map[string]map[string]string{"hex": {"path": path}}}
		c := withIntegerRule(t, stagetest.New(t, o, stages.Schema(), hexCodec(new(atomic.Bool))).Connect())
		wantCode(t, c.Set("/a", `{"alice":1,"alice":2}`), invalid)
		if r := c.Rejection(); r == nil || !strings.Contains(r.Reason, "alice") {
			t.Errorf("codec at %s: the client received %+v", path, r)
		}
		if !strings.Contains(log.String(), "schema rejected a request") || strings.Contains(log.String(), "alice") != logged {
			t.Errorf("codec at %s: the log is %s", path, &log)
		}
	}
}

func TestAdmissionExplainsAnUndecodableValue(t *testing.T) {
	var down atomic.Bool
	o := hookOptions(t, &admitter{}, map[string]string{"plainValues": "true"})
	c := stagetest.New(t, o, stages.Admission(), hexCodec(&down)).Connect()
	wantCode(t, c.Create("/app", "a"), accepted)
	down.Store(true)
	wantCode(t, c.Delete("/app"), messages.ErrSystemError)
	if r := c.Rejection(); r == nil || !strings.Contains(r.Reason, "cannot be decoded") {
		t.Errorf("got the rejection %+v", r)
	}
}

func TestAdmissionReceivesPlainValuesOnRequest(t *testing.T) {
	for plain, old := range map[string]string{"true": "a", "false": "61"} {
		a := &admitter{}
		o := hookOptions(t, a, map[string]string{"plainValues": plain})
		c := stagetest.New(t, o, stages.Admission(), hexCodec(new(atomic.Bool))).Connect()
		wantCode(t, c.Create("/app", "a"), accepted)
		if first := a.take(); len(first) != 1 || !strings.Contains(string(first[0].body), `"request_key":"w`) {
			t.Errorf("the admission server received %v, want one request with a key", first)
		}
		wantCode(t, c.Set("/app", "b"), accepted)
		a.expect(t, "[setData /app "+old+"@0>b]")
	}
}
