package status

import "time"

// The codes of findings.
const (
	NotServing       = "not_serving"
	NoQuorum         = "no_quorum"
	NoLeader         = "no_leader"
	LeaderSilent     = "leader_silent"
	TwoLeaders       = "two_leaders"
	OneMoreLoss      = "one_more_loss"
	NoSpare          = "no_spare"
	MemberAway       = "member_away"
	MemberSilent     = "member_silent" // the leader has it, and it doesn't answer
	MemberStuck      = "member_stuck"  // it answers, and its request pipeline doesn't
	MemberOut        = "member_out"    // it answers, and doesn't follow the leader
	MemberBehind     = "member_behind"
	NoMember         = "no_member"
	Memberships      = "memberships_differ"
	EarlierRelease   = "earlier_release"
	Releases         = "releases_differ"
	LogFull          = "log_full"
	DiskLow          = "disk_low"
	DiskFillsUp      = "disk_fills_up"
	SlowFsync        = "slow_fsync"
	FewFiles         = "few_files"
	Expires          = "certificate_ends"
	NoBackup         = "no_backup"
	OldBackup        = "old_backup"
	NoZooKeeper      = "no_zookeeper" // the servers follow one, and none of them reaches its leader
	FollowsZooKeeper = "follows_zookeeper"
	AwaitsBootstrap  = "awaits_bootstrap"
	EnsembleIDs      = "ensemble_ids_differ"
	PeerRefused      = "peer_refused"
	SecondLeader     = "second_leader"    // a server that a recovery gave up serves clients
	ServersDisagree  = "servers_disagree" // the servers that the operator named are not one ensemble
	DigestMismatch   = "digest_mismatch"
	MemberExcluded   = "member_excluded"
	FewVoters        = "few_voters"
)

const (
	// behindMost is how far a member may be behind before it is a finding. A healthy one is milliseconds behind; seconds of many writes
	// are caught up again.
	behindMost = 10 * time.Second
	// A disk that is full tomorrow is tonight's work; one that is full in three days is worth a word.
	fullSoon, fullLater = 24.0, 72.0 // hours
	// diskLeast is room for a few files of the log and a snapshot of a usual tree.
	diskLeast = 1 << 30
	// Each write waits for an fsync. Clients notice when one in a hundred takes fsyncSlow; when all take fsyncVerySlow on average, they
	// queue up. Of a few alone nothing is said: any disk hangs once in a while.
	fsyncSlow, fsyncVerySlow = 100.0, 500.0 // ms
	fsyncFew                 = 5
	// filesMost is the part of the allowed file descriptors that may be open: one herd of clients that come back takes the rest.
	filesMost = 0.85
	// A new certificate takes an office two weeks.
	endsSoon, endsLater = 14 * 24 * time.Hour, 30 * 24 * time.Hour
	// backupLate is by how much a backup may be late: it takes its time, and a server that has just begun to lead may begin anew.
	backupLate = time.Hour
	// firstBackupLate is how long after its start an ensemble may be without a backup. The first one starts within seconds.
	firstBackupLate = 5 * time.Minute
	// recoverAfter is how long a majority must have been gone before a recovery is suggested. Restarts and elections take less.
	recoverAfter = time.Minute
)

// bundleCommand packs what others need to find out more.
const bundleCommand = "troupe status --bundle troupe-status.tar.gz"

const (
	watchCommand   = "troupe status --watch"
	recoverCommand = "troupe recover --dry-run"
)
