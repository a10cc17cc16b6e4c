package server

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/config"
)

// actorOptions translates the configuration into the actors' options.
func actorOptions(c *config.Config, words []string) stage.Options {
	o := stage.DefaultOptions()
	o.Conn = connOptions(c, words)
	o.Prep = stage.PrepOptions{
		ExtendedTypes:   c.Nodes.ExtendedTypes,
		EnforceQuota:    c.Nodes.EnforceQuota,
		ReconfigEnabled: c.Ensemble.ReconfigEnabled,
		Admins:          config.Identities(c.AdminAccess.Admins),
		RootACL:         c.SASL.RootACL(),

		MaxEphemerals:     c.Limits.EphemeralsPerSession,
		MaxEphemeralBytes: c.Limits.EphemeralBytesPerSession,
		Change: messages.ChangeRules{
			StandaloneEnabled: c.Ensemble.StandaloneEnabled,
			MultiAddress:      c.Ensemble.MultiAddress,
			ExtendedTypes:     c.Nodes.ExtendedTypes,
			TLSPort:           c.SecureListen() != "" || c.Client.HideAddresses,
		},
	}
	o.SetKeeper(stage.NewKeeper(c.Client.KeeperCompatible))
	o.KeeperZone = c.Client.KeeperZone
	o.Sweep = stage.SweepOptions{
		Interval:  c.Nodes.ContainerInterval,
		PerMinute: c.Nodes.ContainerMaxPerMinute,
		NeverUsed: c.Nodes.ContainerNeverUsedMax,
	}
	o.Throttle = stage.ThrottleOptions{
		MaxRequests:     c.Limits.ThrottleMaxRequests,
		DropStale:       c.Limits.ThrottleDropStale,
		StaleConnection: c.Limits.ThrottleStaleConnection,
		StaleLatency:    c.Limits.ThrottleStaleLatency,
		StallTime:       c.Limits.ThrottleStallTime,
		OpWait:          c.Limits.ThrottledOpWait,
	}
	o.SnapCount = c.Data.SnapCount
	if c.Data.SnapSizeLimit > 0 {
		o.SnapSizeLimit = c.Data.SnapSizeLimit
	}
	o.SnapRetain = 0
	if c.Purge.Interval > 0 {
		o.SnapRetain, o.PurgeInterval = c.Purge.RetainCount, c.Purge.Interval
	}
	o.FsyncWarning = c.Log.SyncWarning
	o.Flush = stage.FlushOptions{Delay: c.Log.FlushDelay, Idle: c.Log.MaxQueuePoll, Batch: c.Log.MaxBatchCount}
	if c.Ensemble.Distributed() {
		o.LocalSessions = c.Session.LocalEnabled
		o.LocalUpgrading = c.Session.LocalUpgrading
		o.FollowerCommit = c.Ensemble.FollowerCommit
		o.Conn.LinearizableReads = c.Session.FreshReads
		o.Conn.PromptTouches = true
	}
	o.Conn.ProvesSessions = len(c.Follow.Servers) == 0 // ZooKeeper's leader answers a sync without a quorum
	o.Passwords = stage.Passwords(c.Session.Passwords)
	if c.Ensemble.HasID {
		o.SessionServer = messages.ServerID(c.Ensemble.MyID)
	}
	return o
}

// fourLetterWords returns the words that the client port recognizes, whether or not the whitelist allows them.
func fourLetterWords(c *config.Config) []string {
	if c.Client.KeeperCompatible {
		return append(words.Words(), admin.KeeperWords()...)
	}
	return words.Words()
}

func connOptions(c *config.Config, words []string) stage.ConnOptions {
	o := stage.DefaultConnOptions()
	o.MaxFrame = int(c.Limits.FrameMax)
	if c.IsSet("keeper.maxRequestSize") || !c.IsSet("jute.maxbuffer") {
		o.KeeperMaxFrame = int(c.Limits.KeeperFrameMax)
	}
	o.RejectOversized = c.Limits.Oversized == "error"
	o.RefuseInResults = c.Limits.RefusedMulti == "results"
	o.HideAddresses = c.Client.HideAddresses
	o.MinTimeout = int32(c.Session.MinTimeout.Milliseconds())
	o.MaxTimeout = int32(c.Session.MaxTimeout.Milliseconds())
	o.TickMs = c.Session.Tick.Milliseconds()
	o.OutstandingLimit = int64(c.Limits.OutstandingRequests)
	o.OutputBudget = c.Limits.UnreadBytes
	o.LargeRequest, o.LargeRequests = max(int(c.Limits.LargeRequestMin), 0), c.Limits.LargeRequestMaxBytes
	o.Throttle = connThrottle(c)
	o.MaxWatches = c.Limits.WatchesPerConnection
	o.HandshakeTimeout = c.Client.SessionlessTimeout
	if c.UsesClientTLS() {
		o.CertificateScheme = c.ClientCerts.Provider
	}
	o.Words = map[string]bool{}
	for _, w := range words {
		o.Words[w] = c.Admin.FourLetterAllowed(w)
	}
	o.RequireScheme = c.Access.RequiredSchemes()
	return o
}

// connThrottle corrects weights as ZooKeeper does: no session costs less than a new local one. With weights, the numbers of tokens are
// those of new global sessions.
func connThrottle(c *config.Config) stage.ConnThrottle {
	t := c.Throttle
	o := stage.ConnThrottle{
		Tokens: t.Tokens, FillCount: t.FillCount, FillTime: t.FillTime, Opened: 1, Reattached: 1,
		FreezeTime: t.FreezeTime, DropIncrease: t.DropIncrease, DropDecrease: t.DropDecrease, DecreaseRatio: t.DecreaseRatio,
	}
	if t.Weighted {
		global := max(t.WeightGlobal, t.WeightLocal)
		o.Tokens, o.FillCount = o.Tokens*global, o.FillCount*global
		o.Opened, o.Reattached = global, max(t.WeightRenew, t.WeightLocal)
		if c.Ensemble.Distributed() && c.Session.LocalEnabled {
			o.Opened = t.WeightLocal
		}
	}
	return o
}

// logSizes are those of a log file: where the next one begins, and how much is reserved at a time. A file ends at a snapshot at the
// latest, and at 64 MiB unless more is asked for: old ones can be removed sooner then.
func logSizes(c *config.Config) (segment, grow int64) {
	const least, most = 64 << 10, txnlog.MaxSegmentBytes
	grow = min(max(c.Log.PreAllocSize, least), most)
	if segment = c.Log.SizeLimit; segment <= 0 {
		segment = max(txnlog.DefaultOptions().SegmentBytes, grow)
	}
	segment = min(max(segment, least), most)
	return segment, min(grow, segment)
}

// clientSockets keeps TCP keep-alive unless it is turned off: nothing else finds out that a client without a session is gone.
func clientSockets(c *config.Config) engine.ClientSockets {
	return engine.ClientSockets{
		Backlog:     max(c.Client.ListenBacklog, 0),
		NoKeepAlive: c.IsSet("clientTcpKeepAlive") && !c.Client.TCPKeepAlive,
	}
}

// authRegistry makes the providers that the configuration asks for. reached hears of clients that have come to a limit.
func authRegistry(c *config.Config, reached func(client string, err error), more ...auth.Provider) (*auth.Registry, error) {
	providers := []auth.Provider{auth.IP{}}
	if c.Access.DigestEnabled {
		d, err := auth.NewDigest(strings.TrimSpace(c.Access.SuperDigest), c.Access.DigestAlgorithm)
		if err != nil {
			return nil, err
		}
		providers = append(providers, d)
	}
	r, err := auth.NewRegistry(append(providers, more...)...)
	if err != nil {
		return nil, err
	}
	if c.Access.EnforceAuth && !slices.ContainsFunc(c.Access.EnforceSchemes, r.Has) {
		return nil, c.Wrong("enforce.auth.schemes", "none of these schemes is available, so no client could authenticate; digest is available "+
			"unless DigestAuthenticationProvider.enabled=false")
	}
	r.SkipACL(c.Access.SkipACL)
	r.SetLimits(auth.Limits{
		Identities: c.Limits.IdentitiesPerConnection, IdentityBytes: int(c.Limits.IdentityBytesPerConnection),
		ACLEntries: c.Limits.ACLEntries, ACLBytes: int(c.Limits.ACLBytes),
	}, reached)
	return r, nil
}
