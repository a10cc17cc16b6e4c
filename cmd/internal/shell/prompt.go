package shell

import (
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// morePrompt is the continuation prompt for a command with an open quote.
const morePrompt = "...> "

// prompt returns a prompt that shows which ensemble commands will act on. It shows the context's name in the context's color or,
// without a context, the server address as in zkCli. It also shows any connection problem and the current node.
func (s *Shell) prompt() terminal.Prompt {
	state := s.state()
	of := s.opts.Context
	if of.Name == "" {
		servers := s.opts.Servers
		if s.client != nil && strings.Contains(servers, ",") {
			servers = s.client.Server()
		}
		p := terminal.Prompt{
			{Text: "[zk: "}, {Text: text.Printable(servers), GivesWay: true}, {Text: fmt.Sprintf("(%s) %d", state, len(s.log))},
		}
		if s.place.dir != "" {
			p = append(p, terminal.Part{Text: " "}, terminal.Part{Text: text.Printable(s.place.dir), GivesWay: true})
		}
		return append(p, terminal.Part{Text: "] "})
	}
	name := terminal.Part{Text: text.Printable(of.Name), Color: of.Color}
	if name.Color == "" && of.Protected {
		name.Color = "red"
	}
	if !s.opts.Color {
		name.Color = ""
	}
	about := " "
	switch {
	case state != connected:
		about = " (" + state + ") "
	case of.ReadOnly:
		about = " (readonly) "
	}
	return terminal.Prompt{name, {Text: about}, {Text: text.Printable(s.place.String()), GivesWay: true}, {Text: "> "}}
}

const connected = "CONNECTED"

// state returns the session state, using zkCli's names.
func (s *Shell) state() string {
	if s.client == nil {
		return "CLOSED"
	}
	switch st := s.client.State(); {
	case st == client.StateConnectedReadOnly:
		return "CONNECTEDREADONLY"
	case st.Connected():
		return connected
	case s.client.Err() == nil:
		return "CONNECTING"
	case errors.Is(s.client.Err(), client.ErrSessionExpired):
		return "EXPIRED"
	}
	return "CLOSED"
}
