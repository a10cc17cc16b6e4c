package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/server/stages"
)

var ownKey = regexp.MustCompile(`^(myid|peerType|followZookeeperId|keeper\.availabilityZone|quorumListenOnAllIPs|join|join\.address|` +
	`clientPortAddress|secureClientPortAddress|admin\.serverAddress|metricsProvider\.httpHost)$`)

// IsOwnKey reports whether a key describes one member or its addresses, so that its value must not be copied to another member.
func IsOwnKey(name string) bool { return ownKey.MatchString(name) }

// perHostKey matches the other keys that may differ between members, in addition to ports and files. Every other key is compared.
var perHostKey = regexp.MustCompile(`^(` + strings.Join([]string{
	// The member's names and credentials.
	`join\..*|admin\.allowedHosts|.*Store\.type|sun\.security\.krb5\.principal|quorum\.auth\.learner\.user`,
	// Its machine's resources, and its log.
	`maxTreeMemory|maxClientMemory|maxUnreadBytes|verifyBytesPerSecond|preAllocSize|clientPortListenBacklog|actors\.encoding|log\..*`,
	// Its start, and the repair of its data.
	`paths\.relativeTo|standaloneEnabled|startScripts\.strict|(db|datadir)\.autocreate|snapshot\.trust\.empty|import\..*|emulate353TTLNodes`,
	// Settings of observers.
	`syncEnabled|observer\..*`,
	// The status compares the running stages and the users separately.
	`stages|sasl\.users`,
}, "|") + `)$`)

// SharedSettings returns the settings that all members of an ensemble should share, by key, except for those in Posture. It contains no
// secrets, and no value is empty.
func (c *Config) SharedSettings() map[string]string {
	shared := map[string]string{}
	for _, key := range keyTable {
		if key.bind == nil || key.unused != "" || IsOwnKey(key.name) || perHostKey.MatchString(key.name) ||
			slices.Contains(sharedSecurityKeys, key.name) {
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
	if c.Joining() && c.Client.HideAddresses { // the default of a member that has joined, which may run among listed members
		delete(shared, "hideClientAddresses")
	}
	// A relative directory is the same setting on all members, wherever their configuration files are. The service resolves it in
	// its own directory.
	dir := cmp.Or(c.writtenBackupDir, c.Backup.Dir)
	if dir != "" && !strings.Contains(dir, "://") {
		dir = strings.TrimPrefix(filepath.Clean(dir), serviceDir("backup.dir")+"/")
	}
	shared["backup.dir"] = cmp.Or(hideUser(strings.TrimSuffix(dir, "/")), "unset")
	shared["audit.enable"] = strconv.FormatBool(c.Stages.Audit || slices.Contains(c.Stages.Names, stages.AuditID))
	for _, stage := range c.Stages.Active { // the status compares only enforcing and durable stages separately
		if stage.ID == stages.AuditID || stage.ID == stages.AuditSessionsID {
			for key, value := range map[string]any{"policy": stage.Policy, "limit": stage.Limit, "concurrency": stage.Concurrency} {
				shared[stagePrefix+stage.ID+"."+key] = fmt.Sprint(value)
			}
		}
	}
	return shared
}
