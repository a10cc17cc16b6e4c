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
	MemberSilent     = "member_silent" // it does not respond, and no leader reports it as disconnected
	MemberStuck      = "member_stuck"  // it responds, but its request pipeline does not
	MemberOut        = "member_out"    // it responds, but does not follow the leader
	MemberBehind     = "member_behind"
	NoMember         = "no_member"
	memberList       = "member_list"
	unlistedLearner  = "unlisted_learner"
	Memberships      = "memberships_differ"
	Releases         = "releases_differ"
	RestartPending   = "restart_pending"
	LogFull          = "log_full"
	DiskLow          = "disk_low"
	DiskFillsUp      = "disk_fills_up"
	SlowFsync        = "slow_fsync"
	FewFiles         = "few_files"
	Expires          = "certificate_ends"
	NoBackup         = "no_backup"
	OldBackup        = "old_backup"
	NoZooKeeper      = "no_zookeeper" // the servers follow ZooKeeper, but none can reach its leader
	FollowsZooKeeper = "follows_zookeeper"
	AwaitsBootstrap  = "awaits_bootstrap"
	EnsembleIDs      = "ensemble_ids_differ"
	PeerRefused      = "peer_refused"
	SecondLeader     = "second_leader"    // a server removed by a recovery still serves clients
	ServersDisagree  = "servers_disagree" // the servers that the operator named are not one ensemble
	DigestMismatch   = "digest_mismatch"
	MemberExcluded   = "member_excluded"
	FewVoters        = "few_voters"
	StageFailed      = "stage_failed" // it has failed, is stuck, or keeps failing
	StagesDiffer     = "stages_differ"
	LeaderLacksStage = "leader_lacks_stage"
	ConsumerFailing  = "consumer_failing"
	ConsumerBehind   = "consumer_behind"
	ConsumerGap      = "consumer_gap"
	LargeValue       = "large_value"
	LongChildList    = "long_child_list"
	HighSequence     = "high_sequence_number"
)

// More codes of findings. The manual lists them for scripts.
const (
	diskStalled     = "disk_stalled"
	commitsStalled  = "commits_stalled"
	linkDown        = "link_down"  // two voters have no election link
	roleFails       = "role_fails" // its attempts to lead or follow keep failing
	namesUnresolved = "names_unresolved"
	falseAlarms     = "false_alarms"
	leaseLapsed     = "lease_lapsed"
	syncFailing     = "sync_failing"
	clocksDiffer    = "clocks_differ"
	notRestored     = "backup_not_restored"
	keyMissing      = "backup_key_missing"
	notEncrypted    = "backup_not_encrypted"

	addressUnreachable = "address_unreachable"
)

const (
	// recentFailure is how long a failed attempt to lead or follow explains an outage. An attempt may last for initLimit.
	recentFailure = time.Minute
	// recentFalseAlarm is how long a false alarm is reported.
	recentFalseAlarm = time.Hour
	// maxLag is how far a member may lag before it is reported. A healthy member normally lags by milliseconds. After a burst of writes it
	// may briefly lag by a few seconds.
	maxLag = 10 * time.Second
	// A disk that fills within a day is urgent. One that fills within three days gets a note.
	fullSoon, fullLater = 24.0, 72.0 // hours
	// minDiskFree leaves space for a few log files and a snapshot of a typical tree.
	minDiskFree = 1 << 30
	// minFreeInodes is reported, or a tenth of all inodes on a small file system.
	minFreeInodes = 1000
	// Writes wait for a quorum's fsyncs. Clients notice delays when the p99 fsync latency reaches fsyncSlow, and writes queue up when the
	// average reaches fsyncVerySlow. A window with fewer than minFsyncs samples is not enough evidence by itself.
	fsyncSlow, fsyncVerySlow = 100.0, 500.0 // ms
	minFsyncs                = 5
	// maxOpenFilesRatio is the fraction of the file descriptor limit that may be in use before it is reported. One wave of reconnecting
	// clients can use up the remaining descriptors.
	maxOpenFilesRatio = 0.85
	// backupLate is how late a backup may be. A backup takes time, and a new leader may start it over.
	backupLate = time.Hour
	// firstBackupLate is how long after startup an ensemble may be without a backup. The first one starts within seconds.
	firstBackupLate = 5 * time.Minute
	// maxConsumerLag is how old the oldest commit that a durable consumer has not processed may be before it is reported.
	maxConsumerLag = time.Minute
	// recentGap is how long a consumer's gap makes the ensemble degraded. The server cannot know when the receiver has been resynchronized.
	recentGap = time.Hour
	// recoverAfter is how long a majority must have been unreachable before a recovery is suggested. Restarts and elections take less
	// time.
	recoverAfter = time.Minute
)

const (
	watchCommand        = "troupe status --watch"
	troubleshootingHelp = "troupe help troubleshooting"
	// recoverCommand shows what may be lost and prompts before it acts. A suggestion never includes --yes.
	recoverCommand = "troupe recover"
)
