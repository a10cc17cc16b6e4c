package config

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/server/stages"
)

// perHostKey matches the keys that may differ between members, in addition to ports and files. Every other key is compared.
var perHostKey = regexp.MustCompile(`^(` + strings.Join([]string{
	// The member's identity and addresses.
	`myid|peerType|join(\..*)?|followZookeeperId|keeper\.availabilityZone|.*Address|.*\.httpHost|admin\.allowedHosts|quorumListenOnAllIPs`,
	`.*Store\.type|sun\.security\.krb5\.principal|quorum\.auth\.learner\.user`,
	// Its machine's resources, and its log.
	`maxTreeMemory|maxClientMemory|maxUnreadBytes|verifyBytesPerSecond|preAllocSize|clientPortListenBacklog|log\..*`,
	// Its start, and the repair of its data.
	`paths\.relativeTo|standaloneEnabled|startScripts\.strict|(db|datadir)\.autocreate|snapshot\.trust\.empty|import\..*|emulate353TTLNodes`,
	// Settings of observers.
	`syncEnabled|observer\..*`,
	// The status compares the running stages and the users separately.
	`stages|(sasl|quorum\.auth\.server)\.users`,
}, "|") + `)$`)

// SharedSettings returns the settings that all members of an ensemble should share, by key, except for those in Posture. It contains no
// secrets, and no value is empty.
func (c *Config) SharedSettings() map[string]string {
	shared := map[string]string{}
	for _, key := range keyTable {
		if key.bind == nil || key.unused != "" || perHostKey.MatchString(key.name) || slices.Contains(sharedSecurityKeys, key.name) {
			continue
		}
		switch value := key.format(c); {
		case strings.HasSuffix(key.name, "crl.location") && value != "":
			shared[key.name] = "set"
		case strings.HasSuffix(key.name, "crl.location"):
			shared[key.name] = "unset"
		case key.kind == kindWord || key.kind == kindBool:
			shared[key.name] = cmp.Or(value, "unset")
		case key.kind == kindList && !hides(key.name):
			shared[key.name] = cmp.Or(hideUser(strings.Join(slices.Sorted(strings.SplitSeq(value, ",")), ",")), "unset")
		case !key.path && key.unit != unitPort && !hides(key.name):
			shared[key.name] = cmp.Or(hideUser(value), "unset")
		}
	}
	// A relative directory is the same setting on all members, wherever their configuration files are.
	dir := cmp.Or(c.writtenBackupDir, c.Backup.Dir)
	if dir != "" && !strings.Contains(dir, "://") {
		dir = filepath.Clean(dir)
	}
	shared["backup.dir"] = cmp.Or(hideUser(strings.TrimSuffix(dir, "/")), "unset")
	shared["audit.enable"] = strconv.FormatBool(c.Stages.Audit || slices.Contains(c.Stages.Names, stages.AuditID))
	return shared
}
