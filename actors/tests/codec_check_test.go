package tests_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// keyedCodec prefixes the values below /app with a member's key. It returns values without a colon unchanged.
func keyedCodec(key func(messages.ServerID) string) custom.Spec {
	return custom.Codec{ID: "seal", Path: "/app", New: func(env *custom.Env) (encode, decode custom.Transform, _ error) {
		encode = func(_ string, data []byte) ([]byte, error) { return append([]byte(key(env.Server)), data...), nil }
		decode = func(_ string, data []byte) ([]byte, error) {
			plain := bytes.TrimPrefix(data, []byte(key(env.Server)))
			if bytes.Contains(plain, []byte(":")) {
				return nil, errors.New("wrong key")
			}
			return plain, nil
		}
		return encode, decode, nil
	}}.Spec()
}

func TestAWrongKeyEncodesNothing(t *testing.T) {
	for _, outer := range [][]custom.Spec{nil, {prefixCodec("outer", "outer:")}} {
		key := ""
		s := stagetest.New(t, stagetest.Options{With: outer}, keyedCodec(func(messages.ServerID) string { return key }))
		c := s.Connect()
		expectCode(t, "a plain value", c.Create("/app", "plain"), messages.ErrOK)
		key = "first:"
		expectCode(t, "a damaged value", c.Create("/app/a", "damaged:"), messages.ErrOK)
		expectCode(t, "an encoded value", c.Create("/app/a/b", "value"), messages.ErrOK)
		key = "second:"
		if err := s.Rebuild(); err != nil {
			t.Fatal(err)
		}
		c = s.Connect()
		expectCode(t, "the wrong key", c.Set("/app", "new"), messages.ErrSystemError)
		expectCode(t, "another subtree", c.Create("/other", "new"), messages.ErrOK)
		key = "first:"
		s.Pass(2 * time.Second)
		expectCode(t, "the right key", c.Set("/app", "new"), messages.ErrOK)
	}
}

func TestAWrongKeyIsFoundAfterTheFirstWrite(t *testing.T) {
	keys := []string{1: "a:", 2: "b:", 3: "c:"}
	e := stagetest.NewEnsemble(t, stagetest.Options{}, keyedCodec(func(id messages.ServerID) string { return keys[id] }))
	follower := e.Followers()[0]
	c := follower.Connect()
	expectCode(t, "create", c.Create("/app", "value"), messages.ErrOK)
	c.Get("/app")
	e.Await("the follower has noticed", func() bool {
		status, _ := follower.Status("seal-replies")
		return status.Undecodable
	})
	e.TransferLeadership(follower)
	expectCode(t, "a write with the other key", follower.Connect().Set("/app", "new"), messages.ErrSystemError)
}
