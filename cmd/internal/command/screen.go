package command

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// printScreen tells, once the server serves, what a newcomer needs to know.
func printScreen(w io.Writer, s *server.Server, conf *config.Config) {
	data, err := filepath.Abs(conf.Data.Dir)
	if err != nil {
		data = conf.Data.Dir
	}
	fmt.Fprintf(w, "\n  Troupe %s, %s\n\n", server.Version, mode(conf))
	fmt.Fprintf(w, "  clients  %s\n", s.ClientAddress())
	secure, flag := s.SecureClientAddress(), ""
	switch secure {
	case "":
	case s.ClientAddress():
		flag = "--tls "
	default:
		fmt.Fprintf(w, "  TLS      %s\n", secure)
	}
	if admin := s.AdminAddress(); admin != "" {
		fmt.Fprintf(w, "  admin    %s://%s%s\n", conf.AdminTLS.Scheme(), admin, conf.Admin.CommandURL)
		if conf.Console.Enabled {
			fmt.Fprintf(w, "  console  %s://%s/\n", conf.AdminTLS.Scheme(), admin)
		}
	}
	fmt.Fprintf(w, "  data     %s\n", data)
	fmt.Fprintf(w, "  connect  troupe cli %s--server %s    (or zkCli, Curator, Kazoo …)\n", flag, reachable(s.ClientAddress()))
	fmt.Fprintf(w, "  stop     Ctrl-C\n\n")
}

// mode is what the server is, as far as the configuration says.
func mode(conf *config.Config) string {
	e := conf.Ensemble
	serves := "it serves clients once a quorum is formed"
	if len(conf.Follow.Servers) > 0 {
		serves = "following ZooKeeper until the takeover"
	}
	switch {
	case conf.Pending():
		return "joining an ensemble"
	case e.Distributed():
		return fmt.Sprintf("member %d of an ensemble of %d; %s", e.MyID, len(e.Membership.Members), serves)
	case len(conf.Follow.Servers) > 0:
		return "standalone; " + serves
	}
	return "standalone"
}

// reachable is an address that a client on this machine can use: where the server listens on all interfaces, loopback.
func reachable(address string) string {
	host, port, err := net.SplitHostPort(address)
	if ip, bad := netip.ParseAddr(host); err != nil || bad != nil || !ip.IsUnspecified() {
		return address
	}
	return net.JoinHostPort("127.0.0.1", port)
}

// recoveryProgress reports once a second on a recovery that takes longer than that. Each report is a line of its own on standard error.
// If standard error carries the log and is not a terminal, the lines have the log's format.
func recoveryProgress(c config.Logging) func(persistence.Progress) {
	var w io.Writer = process.Stderr()
	if logger, err := server.NewLogger(w, c, false, time.Now); err == nil && c.File == "" && !screen.IsTerminal(os.Stderr) {
		w = server.Component(logger, "recovery").With().Str(zerolog.LevelFieldName, zerolog.LevelInfoValue).Logger()
	}
	line := screen.ProgressFor(w, time.Second)
	return func(p persistence.Progress) {
		line.Show("recovering: %s %d%%, %d records", p.Phase, 100*min(p.Done, p.Total)/max(p.Total, 1), p.Records)
	}
}
