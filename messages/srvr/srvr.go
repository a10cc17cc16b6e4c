package srvr

import (
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Response holds the fields of a response. A field that is missing or invalid is zero.
type Response struct {
	Program     string // "Zookeeper", also for Troupe, or "ClickHouse Keeper"
	Version     string // such as "3.9.4-troupe-0.1.0", without the build date
	Mode        string // leader, follower, observer, standalone or read-only; "" if the server is not serving
	Zxid        messages.Zxid
	Connections int64 // includes the connection of the query
	Received    int64 // requests since the start, including four-letter words
	Nodes       int64
}

// Parse parses a response and ignores the lines that it does not know. The strings in the result are not sanitized for a terminal.
func Parse(text string) Response {
	var r Response
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch key {
		case "Mode":
			r.Mode = value
		case "Zxid":
			if zxid, err := strconv.ParseUint(value, 0, 64); err == nil {
				r.Zxid = messages.Zxid(zxid)
			}
		case "Connections":
			r.Connections = count(value)
		case "Received":
			r.Received = count(value)
		case "Node count":
			r.Nodes = count(value)
		default:
			if program, ok := strings.CutSuffix(key, " version"); ok && r.Program == "" {
				r.Program = program
				r.Version, _, _ = strings.Cut(value, ",")
			}
		}
	}
	return r
}

func count(value string) int64 {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return 0
	}
	return max(n, 0)
}
