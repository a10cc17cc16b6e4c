package shell

import (
	"context"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/client"
)

// onEvent prints an event in zkCli's form. It runs beside the commands.
func (s *Shell) onEvent(e client.Event) {
	if take := s.events.Load(); take != nil {
		(*take)(e)
		return
	}
	if e.Type == client.EventSession && !s.opts.Verbose && (!s.interactive || !s.opts.OutTerminal) {
		return
	}
	if e.Type != client.EventSession && !s.printWatches.Load() {
		return
	}
	text, err := s.opts.Output.Event(e)
	if e.Type == client.EventSession && !s.opts.Verbose {
		text = s.sessionNotice(e.State, text)
	}
	if err == nil && text != "" {
		err = s.screen.Interrupt(text)
	}
	if err != nil {
		select {
		case s.lost <- err:
		default: // one is enough
		}
	}
}

// sessionNotice describes a change of the session's state to the user at the prompt. It returns "" for changes that the user has caused,
// and the usual text for a failed authentication.
func (s *Shell) sessionNotice(state client.State, usual string) string {
	wasDisconnected := s.disconnected.Swap(state == client.StateDisconnected)
	switch {
	case state == client.StateDisconnected:
		return "The connection was lost; reconnecting.\n"
	case state == client.StateExpired:
		return "The session has expired; the next command opens a new one.\n"
	case state == client.StateConnectedReadOnly:
		return "Connected to a server that has lost its quorum and serves only reads.\n"
	case state == client.StateSyncConnected && wasDisconnected:
		return "Reconnected.\n"
	case state == client.StateAuthFailed:
		return usual
	}
	return ""
}

func (s *Shell) printWatchesCommand() *commands.Command {
	return &commands.Command{
		Name: "printwatches", Usage: "on|off", Most: 1, Local: true,
		About:   "shows whether watch events are printed, or turns that on or off",
		Example: "printwatches off",
		Run: func(_ context.Context, env *commands.Env, a commands.Arguments) error {
			switch a.Word(0) {
			case "on", "off":
				s.printWatches.Store(a.Word(0) == "on")
			case "":
			default:
				return a.Misuse("%q is neither on nor off", a.Word(0))
			}
			return env.Show(map[string]bool{"printwatches": s.printWatches.Load()}, func() {
				state := "off"
				if s.printWatches.Load() {
					state = "on"
				}
				if a.Word(0) == "" {
					s.printf("printwatches is %s\n", state)
				}
			})
		},
	}
}
