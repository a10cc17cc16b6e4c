package peeruser

import (
	"net/netip"
	"strconv"
	"strings"
)

// searchLsof returns the user of the process that has the socket from client to server open, given the output of `lsof -nP -Fun`.
func searchLsof(output string, client, server netip.AddrPort) (uid int, found bool) {
	user := ""
	for _, line := range strings.Split(output, "\n") {
		switch {
		case strings.HasPrefix(line, "p"):
			user = ""
		case strings.HasPrefix(line, "u"):
			user = line[1:]
		case line == "n"+client.String()+"->"+server.String():
			uid, err := strconv.Atoi(user)
			return uid, err == nil
		}
	}
	return 0, false
}
