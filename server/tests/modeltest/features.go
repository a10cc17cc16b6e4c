package modeltest

import (
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
)

// SuperLogin is the digest login of the superuser, who can read the whole tree.
const SuperLogin = "super:secret"

// SweepInterval is the time between two searches for expired TTL nodes and empty containers.
const SweepInterval = 100 * time.Millisecond

// Features are the settings on which the servers, the load and the model must agree.
type Features struct {
	ZooKeeper     bool // the servers are ZooKeeper's
	Keeper        bool
	LocalSessions bool // with upgrading
}

// Keys returns the keys of zoo.cfg. ZooKeeper reads SweepInterval only from an option of the JVM.
func (f Features) Keys() map[string]string {
	return map[string]string{
		"DigestAuthenticationProvider.superDigest": superDigest(),
		"enforceQuota":                    "true",
		"extendedTypesEnabled":            "true",
		"keeper.compatible":               fmt.Sprint(f.Keeper),
		"localSessionsEnabled":            fmt.Sprint(f.LocalSessions),
		"localSessionsUpgradingEnabled":   fmt.Sprint(f.LocalSessions),
		"znode.container.checkIntervalMs": fmt.Sprint(SweepInterval.Milliseconds()),
	}
}

func (f Features) modelOptions() guarantees.Options {
	return guarantees.Options{
		ZooKeeper: f.ZooKeeper, LocalSessions: f.LocalSessions, LocalUpgrading: f.LocalSessions, EnforceQuota: true, SuperDigest: superDigest(),
	}
}

// NewLoad returns the requests for one connection of the named client. They concern the nodes below root, whose parent must exist.
func (f Features) NewLoad(rng *rand.Rand, client, root string) *guarantees.Load {
	return guarantees.NewLoad(rng, guarantees.LoadOptions{
		Root: root, Name: client, TTL: 2 * SweepInterval, Keeper: f.Keeper, ZooKeeper: f.ZooKeeper,
		Quotas: !f.ZooKeeper, // its check of a quota can disagree with the state in which the write is rejected
	})
}

func superDigest() string {
	sum := sha1.Sum([]byte(SuperLogin))
	return "super:" + base64.StdEncoding.EncodeToString(sum[:])
}
