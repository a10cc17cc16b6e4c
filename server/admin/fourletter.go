package admin

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
)

func wordProps(env *words.Environment, server *Server) *actor.Props {
	running := make(chan struct{}, maxKeeperWords)
	return env.Runtime.PinnedProps("commands", func() actor.Actor {
		return &wordActor{env: env, server: server, running: running, log: env.Log("commands")}
	})
}

// wordActor is the front end of the four-letter words.
type wordActor struct {
	env     *words.Environment
	log     zerolog.Logger
	server  *Server       // runs Keeper's words; nil if there are none
	running chan struct{} // has an element for each of Keeper's words in progress
}

// Receive implements actor.Actor.
func (a *wordActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *messages.FourLetterWord:
		if !a.answerKeeperWord(m) {
			a.answer(m)
		}
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting, engine.Drained:
	default:
		a.env.Runtime.Metrics.Unexpected.Inc()
		a.log.Warn().Msgf("dropped an unexpected message of type %T", m)
	}
}

// wordChunk is the size of the parts in which ZooKeeper sends the answer to a word. It counts each part as a packet.
const wordChunk = 8192

// answer sends the text and lets the connection close. It does so even if the command panics: nobody else would
// close the connection.
func (a *wordActor) answer(m *messages.FourLetterWord) {
	text := []byte("the command failed; see the server log\n")
	defer func() { a.reply(m.Conn, text) }()
	who := auth.PeerIdentity(auth.Peer{Remote: a.env.Runtime.Conns.Remote(m.Conn)})
	text = words.AnswerWordTo(a.env, words.Operator{Address: who.ID, IDs: []messages.Identity{who}}, m.Word, m.Argument)
}

// reply sends the text and closes the connection.
func (a *wordActor) reply(conn messages.ConnID, text []byte) {
	a.env.Runtime.Metrics.PacketsSent.Add(int64(len(text)+wordChunk-1) / wordChunk)
	a.env.Runtime.SendToConn(conn, &messages.Output{Conn: conn, Frames: text, Close: true, Why: messages.EndCommand})
}
