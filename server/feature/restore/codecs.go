package restore

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/extensions"
)

// codecs returns the codecs that the ensemble has recorded, and those that this server runs.
func (s *Service) codecs() []custom.CodecRecord {
	all := extensions.RecordedCodecs(s.env)
	for i := range s.env.Stages {
		if c, ok := s.env.Stages[i].Codec(); ok {
			all = append(all, c)
		}
	}
	return all
}

// plain returns the value that clients read, given its stored form. Only routes with feature.DataRule may return the result.
func (s *Service) plain(codecs []custom.CodecRecord, path string, stored []byte) ([]byte, error) {
	i := slices.IndexFunc(codecs, func(c custom.CodecRecord) bool { return messages.HasPathPrefix(path, c.Path) })
	switch {
	case i < 0 || messages.HasPathPrefix(path, messages.SystemPath):
		return stored, nil
	case codecs[i].MissingFrom(s.env.Stages):
		return nil, errors.New(codecs[i].Problem())
	}
	return custom.PlainValue(s.env.Runtime, codecs[i].ID, path, stored)
}

// shownValues returns the decoder for lists and previews, or nil if there is no codec. They are needed most during a repair, so a value
// that cannot be decoded keeps its stored form.
func (s *Service) shownValues() history.Decode {
	codecs := s.codecs()
	if len(codecs) == 0 {
		return nil
	}
	return func(path string, stored []byte) []byte {
		data, err := s.plain(codecs, path, stored)
		if err != nil {
			return stored
		}
		return data
	}
}

// decodeDetails replaces the excerpts of encoded values. It follows the comparison, because a codec must not run while the tree is locked.
func (s *Service) decodeDetails(ctx context.Context, d *Details, backup *tree.Tree) {
	decode := s.shownValues()
	view := s.env.View()
	if decode == nil || view == nil {
		return
	}
	for _, n := range slices.Concat(d.Changed, d.Added, d.Deleted) {
		var stored, plain [2][]byte
		view.Tree.Read(func(t *tree.Tree) { stored[0] = valueIn(t, n.Path) })
		stored[1] = valueIn(backup, n.Path)
		sides := []*Side{n.Current, n.Restored}
		for i := range sides {
			plain[i] = stored[i]
			if stored[i] != nil && ctx.Err() == nil {
				plain[i] = decode(n.Path, stored[i])
			}
		}
		if bytes.Equal(plain[0], stored[0]) && bytes.Equal(plain[1], stored[1]) {
			continue
		}
		from := 0
		if n.Current != nil && n.Restored != nil {
			from = excerptStart(plain[0], plain[1])
		}
		for i, side := range sides {
			if side != nil && side.Value != nil {
				side.Value = excerpt(plain[i], from)
			}
		}
	}
}

// valueIn returns a copy of a node's value, or nil if the node does not exist.
func valueIn(t *tree.Tree, path string) []byte {
	if n, ok := t.LookupString(path); ok {
		return bytes.Clone(n.Data())
	}
	return nil
}
