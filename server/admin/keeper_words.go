package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// keeperWord is a four-letter word of ClickHouse Keeper that ZooKeeper lacks. As in Keeper, a reply ends with a newline only if it is a
// list of lines.
type keeperWord struct {
	run func(ctx context.Context, a *Server) (string, error)
	// operation names the word in the audit log. Only words that change something have one, and they require the role operator.
	operation string
	failure   string // Keeper's reply after a failure, which precedes the reason
	// instead is set for a word that is not supported, and names Troupe's equivalent.
	instead string
}

const (
	// keeperWordTimeout limits how long a word waits for another member or for a snapshot.
	keeperWordTimeout = 5 * time.Second
	// maxKeeperWords is the number of these words that may be in progress at a time.
	maxKeeperWords = 16

	keeperNotServing = "This instance is not currently serving requests"
	noJemalloc       = "Troupe does not use jemalloc; troupe status and /metrics report its memory use"
)

var keeperWords = map[string]keeperWord{
	"apiv": {run: apiVersion},
	"ftfl": {run: featureFlags},
	"lgif": {run: logInfo},
	"pfev": {run: profileEvents},
	"rclc": {run: func(context.Context, *Server) (string, error) { return "ok", nil }}, // the tree's statistics are always exact
	"csnp": {run: createSnapshot, operation: "create_snapshot", failure: "Failed to schedule snapshot creation task."},
	"rqld": {run: requestLeadership, operation: "move_leader", failure: "Failed to send leadership request to leader."},
	"ydld": {run: yieldLeadership, operation: "move_leader", failure: "Failed to send yield leadership request to leader."},
	"clrs": {run: releaseMemory, operation: "release_memory"},
	"rcvr": {instead: "use troupe recover, which first checks that the lost members are really gone"},
	"rcfg": {instead: "use troupe serve --join, troupe leave or the command reconfig of troupe cli"},
	"lgrq": {instead: "use the audit log for writes, or troupe bench record for all requests"},
	"jmst": {instead: noJemalloc},
	"jmfp": {instead: noJemalloc},
	"jmep": {instead: noJemalloc},
	"jmdp": {instead: noJemalloc},
}

// KeeperWords returns the four-letter words that a server with keeper.compatible=true knows in addition to command.Words.
func KeeperWords() []string { return slices.Sorted(maps.Keys(keeperWords)) }

// FourLetterWords creates the actor that answers four-letter words, and the KeeperWords that the whitelist allows. It waits for other
// actors and may read the disk, so it has its own goroutine.
func (a *Server) FourLetterWords() *actor.Props { return wordProps(a.env, a) }

// answerKeeperWord reports whether m is an allowed word of Keeper, and if so starts to answer it. These words may wait for other
// members, so they run outside the actor, which must keep answering health checks.
func (a *wordActor) answerKeeperWord(m *messages.FourLetterWord) bool {
	word, known := keeperWords[m.Word]
	if !known || a.server == nil || !a.env.Keeper.Enabled() || !a.env.Config.Admin.FourLetterAllowed(m.Word) {
		return false
	}
	select {
	case a.running <- struct{}{}:
		go func() {
			defer func() { <-a.running }()
			a.reply(m.Conn, []byte(a.server.runKeeperWord(m, word)))
		}()
	default:
		a.reply(m.Conn, fmt.Appendf(nil, "%s is not executed because %d other words are in progress; try again.\n", m.Word, maxKeeperWords))
	}
	return true
}

func (a *Server) runKeeperWord(m *messages.FourLetterWord, word keeperWord) string {
	if word.instead != "" {
		return fmt.Sprintf("%s is not supported: %s.\n", m.Word, word.instead)
	}
	conn := a.env.Runtime.Conns.Stats(m.Conn)
	if conn == nil {
		return "" // the connection has closed
	}
	ids, local := []messages.Identity{auth.PeerIdentity(auth.Peer{Remote: conn.Remote})}, ""
	if proven := conn.Identities.Load(); proven != nil && len(*proven) > 0 {
		ids = *proven
	}
	if address := conn.Local.Load(); address != nil {
		local = *address
	}
	if word.operation != "" {
		if err := a.authorizer.AuthorizeWord(word.operation, ids, conn.Remote, local); err != nil {
			return fmt.Sprintf("%s is not executed because %v.\n", m.Word, err)
		}
	}
	if a.env.View() == nil {
		return keeperNotServing
	}
	ctx, cancel := context.WithTimeout(context.Background(), keeperWordTimeout)
	defer cancel()
	s, err := word.run(ctx, a)
	if word.operation != "" {
		a.env.Audit.Operator(ids, ids[0].ID, word.operation, err != nil)
	}
	switch {
	case err == nil:
		return s
	case word.failure == "":
		return text.Printable(err.Error()) + "\n"
	}
	return word.failure + "\n" + text.Printable(err.Error()) + "\n"
}
