//go:build unix

package cli

import (
	"context"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	protocol "github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/srvr"
)

const (
	// versionTimeout limits the query for a server's version.
	versionTimeout = 2 * time.Second
	// maxVersionReply is the number of bytes of the response that are read.
	maxVersionReply = 4096
)

// programAndVersion matches the part of a reported program and version that is safe to print.
var programAndVersion = regexp.MustCompile(`^[A-Za-z][\w ]{0,40} [\w.+~-]{1,100}`)

// identifyServers returns the distinct programs and versions of the servers, or "" if none reports them. Only the first call queries them,
// so a call before the run also covers a server that fails during the run.
func (f *flags) identifyServers(ctx context.Context) string {
	if f.version == nil {
		f.version = new(f.queryVersions(ctx))
	}
	return *f.version
}

func (f *flags) queryVersions(ctx context.Context) string {
	if f.cfg.ServerInside {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	versions := make([]string, len(f.cfg.Servers))
	var queries sync.WaitGroup
	for i, server := range f.cfg.Servers {
		queries.Go(func() { versions[i] = parseVersion(f.querySrvr(ctx, server)) })
	}
	queries.Wait()
	slices.Sort(versions)
	return strings.Join(slices.DeleteFunc(slices.Compact(versions), func(v string) bool { return v == "" }), ", ")
}

// querySrvr returns a server's response to the four-letter word srvr. The version is optional, so a failure only gives an empty response.
func (f *flags) querySrvr(ctx context.Context, server string) string {
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", server)
	if err != nil {
		return ""
	}
	hangUp := func() { _ = raw.Close() }
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	conn := raw
	if f.cfg.Access.TLS != nil {
		host, _, _ := net.SplitHostPort(server) // the address was dialed, so it is valid
		if conn, err = protocol.Secure(ctx, raw, server, f.cfg.Access.TLS(host)); err != nil {
			return ""
		}
	}
	if _, err := io.WriteString(conn, "srvr"); err != nil {
		return ""
	}
	response, _ := io.ReadAll(io.LimitReader(conn, maxVersionReply)) // the first line may arrive before an error
	return string(response)
}

// parseVersion returns the program and version in a response to srvr, such as "Troupe 0.1.0", or "" if the response has none.
func parseVersion(response string) string {
	r := srvr.Parse(response)
	name := programAndVersion.FindString(r.Program + " " + r.Version)
	if _, own, ok := strings.Cut(name, "-troupe-"); ok {
		return "Troupe " + own
	}
	return strings.TrimRight(strings.Replace(name, "Zookeeper", "ZooKeeper", 1), "-") // Debian's build has no commit
}
