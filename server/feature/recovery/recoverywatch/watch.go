package recoverywatch

import (
	"net"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// Start adds the recovery service to env, unless the server is standalone.
func Start(env *words.Environment) (feature.Parts, error) {
	if env.Board == nil {
		return feature.Parts{}, nil
	}
	system := env.Runtime.System
	o := recovery.Options{
		Members: env.Members, Board: env.Board, TxnTime: env.Store.TxnTime, Now: env.Runtime.Clock.WallMs,
		Peer:  func(m cluster.Recover) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
		Fence: func(m cluster.Fence) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
		Store: env.Store, Configured: env.Config.Ensemble.Membership, Log: env.Runtime.Log.With().Str("component", "recover").Logger(),
	}
	if _, port, err := net.SplitHostPort(env.ClientAddress()); err == nil {
		o.ClientPort, _ = strconv.Atoi(port)
	}
	if c := env.Config.Admin; c.Enabled && c.Port != 0 {
		direct := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		o.Admin = recovery.AdminPorts{HTTP: direct, Scheme: env.Config.AdminTLS.Scheme(), Port: strconv.Itoa(c.Port)}
	}
	env.Recovery = recovery.New(o)
	task := feature.StartTask(env.Runtime, feature.TaskOptions{
		Name: "recovery-watch", Interval: recovery.WatchInterval, Run: env.Recovery.Watch,
	})
	return feature.Parts{Stop: task.Stop}, nil
}
