package final

import (
	"bytes"
	"regexp"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var (
	lineWithClients = regexp.MustCompile(`(?m)^(server\.[^;\n]*);.*`)
	lineWithTLS     = regexp.MustCompile(`(?m)^server\..*;.*;`)
)

// shownConfig returns the data of /zookeeper/config as a client receives it. If hideClientAddresses is set, a line has a TLS address, or
// the client came to the TLS port, ZooKeeper's clients get no client addresses. Curator and Solr then keep their connection strings. With
// TLS, no other form is safe:
//
//   - The Java client up to 3.9 rejects a line with a second semicolon, and Flink exits on that error.
//   - Curator connects to the addresses that it finds, so a TLS client must not find plaintext ports, or only some of the members.
//   - Some versions of Curator replace each name by its IP address, for which a member's certificate may not be valid.
//
// The tree keeps the complete lines, which members, backups and Troupe's own client read.
func (enc *encoder) shownConfig(c *connState, stored []byte) []byte {
	hidden := enc.hidesClients != nil && enc.hidesClients(c.id)
	if enc.isOwnClient(c) || !bytes.ContainsRune(stored, ';') || (!hidden && !lineWithTLS.Match(stored)) {
		return stored
	}
	return lineWithClients.ReplaceAll(stored, []byte("$1"))
}

// shownStat returns a node's Stat, with the length of the data that the client would receive.
func (enc *encoder) shownStat(c *connState, path []byte, n tree.Node) messages.Stat {
	stat := n.Stat()
	if string(path) == messages.ConfigPath {
		stat.DataLength = int32(len(enc.shownConfig(c, n.Data())))
	}
	return stat
}
