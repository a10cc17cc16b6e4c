package console

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// maxLabelBytes is how much of a participant's name the console shows.
const maxLabelBytes = 200

// withLabels adapts a handler of package clients that returns lock queues, and adds the name of each participant.
func (s *Service) withLabels(answer func(*Request) (any, error)) func(*Request) (any, error) {
	return func(r *Request) (any, error) {
		document, err := answer(r)
		visible := access.NewFilter(s.env.View(), s.env.Auth, r.Caller)
		switch d := document.(type) {
		case *clients.Line:
			s.label(r, visible, d.Path, d.Places)
			s.label(r, visible, messages.RootPath, d.Owners) // their names are whole paths
		case *clients.Lines:
			for i := range d.Lines {
				s.label(r, visible, d.Lines[i].Path, d.Lines[i].Places)
			}
		case *clients.Legacy:
			for _, pass := range d.Passes {
				s.label(r, visible, pass.Path, pass.To)
			}
		}
		return document, err
	}
}

// label sets the Label of each participant in the queue at parent. The recipes of Kazoo, Curator and Troupe all store the name as the data
// of the participant's node, so the user sees it only if a client with the same identities could read that node.
func (s *Service) label(r *Request, visible *access.Filter, parent string, places []clients.Place) {
	v := s.env.View()
	if v == nil || s.missingSchemes(r.Caller) != nil {
		return
	}
	hidden := func(p clients.Place) bool { return s.hidesValue(path.Join(parent, p.Name)) }
	if slices.ContainsFunc(places, hidden) { // a client would not receive the stored values
		return
	}
	client := visible.Client()
	v.Tree.Read(func(t *tree.Tree) {
		for i := range places {
			p := &places[i]
			if p.Session == 0 { // a persistent node holds an item of work
				continue
			}
			child := path.Join(parent, p.Name)
			if node, ok := t.LookupString(child); ok && client.May(messages.PermRead, child, node.ACL()) {
				p.Label = labelOf(node.Data())
			}
		}
	})
}

// labelOf converts the data of a node to a short text. Data that is not UTF-8 is escaped.
func labelOf(data []byte) string {
	end, ellipsis := len(data), ""
	if end > maxLabelBytes {
		end, ellipsis = maxLabelBytes, "…"
		for end > maxLabelBytes-utf8.UTFMax && !utf8.RuneStart(data[end]) {
			end--
		}
	}
	text := string(data[:end])
	if !utf8.ValidString(text) {
		text = strconv.Quote(text)
	}
	return strings.TrimSpace(text) + ellipsis
}
