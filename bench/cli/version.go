//go:build unix

package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages/srvr"
)

// versionTimeout limits the query for a server's version.
const versionTimeout = 2 * time.Second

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
		queries.Go(func() {
			response, _ := f.cfg.Access.Srvr(ctx, server) // The version is optional, and may arrive before an error.
			versions[i] = parseVersion(response)
		})
	}
	queries.Wait()
	slices.Sort(versions)
	return strings.Join(slices.DeleteFunc(slices.Compact(versions), func(v string) bool { return v == "" }), ", ")
}

// parseVersion returns the program and version in a response to srvr, such as "Troupe 1.2.3", or "" if the response has none.
func parseVersion(response string) string {
	r := srvr.Parse(response)
	name := programAndVersion.FindString(r.Program + " " + r.Version)
	if _, own, ok := strings.Cut(name, "-troupe-"); ok {
		return "Troupe " + own
	}
	return strings.TrimRight(strings.Replace(name, "Zookeeper", "ZooKeeper", 1), "-") // Debian's build has no commit
}
