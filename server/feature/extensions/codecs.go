package extensions

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const writeTimeout = 20 * time.Second

// DecoderSuffix ends the id of the stage that decodes the replies for a codec.
const DecoderSuffix = "-replies"

// RecordedCodecs returns the records in this server's tree, or nil while it has none.
func RecordedCodecs(env *feature.Env) (list []custom.CodecRecord) {
	if v := env.View(); v != nil {
		v.Tree.ReadSystem(func(t *tree.Tree) { list = custom.RecordedCodecs(t) })
	}
	return list
}

// MissingCodecs returns the records whose codec this server lacks.
func MissingCodecs(env *feature.Env) []custom.CodecRecord {
	return slices.DeleteFunc(RecordedCodecs(env), func(c custom.CodecRecord) bool { return !c.MissingFrom(env.Stages) })
}

// MissingSinceStart returns the records of Missing that already existed when this server started.
func MissingSinceStart(env *feature.Env) []custom.CodecRecord {
	v := env.View()
	if v == nil {
		return nil
	}
	return slices.DeleteFunc(MissingCodecs(env), func(c custom.CodecRecord) (later bool) {
		v.Tree.ReadSystem(func(t *tree.Tree) {
			node, ok := t.LookupString(messages.CodecsPath + "/" + c.ID)
			later = !ok || node.Stat().Mtime > env.Runtime.StartedMs
		})
		return later
	})
}

// Undecodable returns the ids of this server's codecs that cannot decode the stored values.
func Undecodable(env *feature.Env) (ids []string) {
	for _, stats := range custom.BoardOf(env.Runtime).All() {
		if stats.Status().Undecodable {
			ids = append(ids, strings.TrimSuffix(stats.ID, DecoderSuffix))
		}
	}
	return ids
}

// configured returns this server's codecs.
func configured(env *feature.Env) (list []custom.CodecRecord) {
	for _, s := range env.Stages {
		if own, ok := s.Codec(); ok {
			list = append(list, own)
		}
	}
	return list
}

// RequiredCodecs returns the codecs that a binary needs to replace this server. Without a tree, any codec that it runs may be recorded.
func RequiredCodecs(env *feature.Env) []custom.CodecRecord {
	if env.View() == nil {
		return configured(env)
	}
	return RecordedCodecs(env)
}

type service struct{ env *feature.Env }

// StartCodecs starts the feature.
func StartCodecs(env *feature.Env) feature.Parts {
	s := service{env}
	return feature.Parts{
		Stop:     watchRollouts(env).Stop,
		Routes:   []feature.Route{env.Handle(RetireCodec, feature.Rule{Need: access.Admin}, s.retire)},
		Findings: s.findings,
	}
}

func (s service) findings() (list []feature.Finding) {
	for _, c := range MissingCodecs(s.env) {
		list = append(list, feature.Finding{
			Code: "codec_missing", Degraded: true,
			Text: "the codec " + c.ID + " is missing or has another path, so the values in its subtree are refused: use a build with the codec",
		})
	}
	for _, id := range Undecodable(s.env) {
		list = append(list, feature.Finding{
			Code: "codec_missing", Degraded: true,
			Text: "the codec " + id + " cannot decode the stored values: put its previous key and settings back, and restart the member",
		})
	}
	return slices.Compact(list)
}

// RetireCodec removes the record that a codec owns its subtrees.
var RetireCodec = adminport.Endpoint[RetireRequest, Retired]{Pattern: "POST /codecs/{id}/retire"}

// RetireRequest is the request of RetireCodec.
type RetireRequest struct {
	ID string `param:"id"`
}

// Retired is the response of RetireCodec.
type Retired struct {
	ID    string   `json:"id"`
	Paths []string `json:"paths"`
}

func (s service) retire(c *feature.Call, q RetireRequest) (Retired, error) {
	r := Retired{ID: q.ID}
	if s.env.View() == nil {
		return r, feature.Failf(http.StatusServiceUnavailable, "this server is not serving requests; see `troupe status`")
	}
	var known []string
	for _, codec := range RecordedCodecs(s.env) {
		known = append(known, codec.ID)
		if codec.ID == q.ID {
			r.Paths = append(r.Paths, codec.Path)
		}
	}
	if len(r.Paths) == 0 {
		return r, feature.Failf(http.StatusConflict, "no codec with the id %.64q is recorded; the recorded codecs are %q", q.ID,
			slices.Compact(known))
	}
	ctx, cancel := context.WithTimeout(c.Context(), writeTimeout)
	defer cancel()
	table := systemnode.Table{Name: "codecs", Path: messages.CodecsPath + "/" + q.ID}
	err := table.Write(ctx, s.env, c.Caller.Address, func([]byte, bool) ([]byte, error) { return []byte{}, nil })
	c.Audit("retire codec "+q.ID, err != nil)
	if err != nil {
		return r, feature.Failf(http.StatusServiceUnavailable, "failed to retire the codec: %w; see `troupe status`", err)
	}
	return r, nil
}
