package extensions

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
)

const writeTimeout = 20 * time.Second

// DecoderSuffix ends the id of the stage that decodes the replies for a codec.
const DecoderSuffix = "-replies"

// RecordedCodecs returns the records in this server's tree, or nil while it has none.
func RecordedCodecs(env *words.Environment) (list []custom.CodecRecord) {
	if v := env.View(); v != nil {
		v.Tree.ReadSystem(func(t *tree.Tree) { list = custom.RecordedCodecs(t) })
	}
	return list
}

// MissingCodecs returns the records whose codec this server lacks.
func MissingCodecs(env *words.Environment) []custom.CodecRecord {
	return slices.DeleteFunc(RecordedCodecs(env), func(c custom.CodecRecord) bool { return !c.MissingFrom(env.Stages) })
}

// MissingSinceStart returns the records of Missing that already existed when this server started.
func MissingSinceStart(env *words.Environment) []custom.CodecRecord {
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
func Undecodable(env *words.Environment) (ids []string) {
	for _, stats := range custom.BoardOf(env.Runtime).All() {
		if stats.Status().Undecodable {
			ids = append(ids, strings.TrimSuffix(stats.ID, DecoderSuffix))
		}
	}
	return ids
}

// configured returns this server's codecs.
func configured(env *words.Environment) (list []custom.CodecRecord) {
	for _, s := range env.Stages {
		if own, ok := s.Codec(); ok {
			list = append(list, own)
		}
	}
	return list
}

// RequiredCodecs returns the codecs that a binary needs to replace this server. Without a tree, any codec that it runs may be recorded.
func RequiredCodecs(env *words.Environment) []custom.CodecRecord {
	if env.View() == nil {
		return configured(env)
	}
	return RecordedCodecs(env)
}

type service struct{ env *words.Environment }

// StartCodecs starts the feature.
func StartCodecs(env *words.Environment) (feature.Parts, error) {
	s := service{env}
	return feature.Parts{
		Stop:     watchRollouts(env).Stop,
		Routes:   []feature.Route{{Pattern: "POST /codecs/{id}/retire", Need: access.Admin, Handler: s.retire}},
		Findings: s.findings,
	}, nil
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

func (s service) retire(w http.ResponseWriter, r *http.Request) {
	if s.env.View() == nil {
		http.Error(w, "this server is not serving requests; see `troupe status`", http.StatusServiceUnavailable)
		return
	}
	id, caller := r.PathValue("id"), access.CallerOf(r.Context())
	paths, known := []string{}, []string{}
	for _, c := range RecordedCodecs(s.env) {
		known = append(known, c.ID)
		if c.ID == id {
			paths = append(paths, c.Path)
		}
	}
	if len(paths) == 0 {
		known = slices.Compact(known)
		http.Error(w, fmt.Sprintf("no codec with the id %.64q is recorded; the recorded codecs are %q", id, known), http.StatusConflict)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), writeTimeout)
	defer cancel()
	table := systemnode.Table{Name: "codecs", Path: messages.CodecsPath + "/" + id}
	err := table.Write(ctx, s.env, caller.Address, func([]byte, bool) ([]byte, error) { return []byte{}, nil })
	s.env.Audit.Operator(caller.IDs, caller.Address, "retire codec "+id, err != nil)
	if err != nil {
		http.Error(w, "failed to retire the codec: "+err.Error()+"; see `troupe status`", http.StatusServiceUnavailable)
		return
	}
	feature.WriteJSON(&s.env.Runtime.Log, w, http.StatusOK, map[string]any{"id": id, "paths": paths})
}
