package status

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/probes"
)

// sum aggregates the metrics of all members.
func (a *assessment) sum() {
	worst := func(to **float64, value *float64) {
		if value != nil && (*to == nil || *value > **to) {
			*to = value
		}
	}
	for _, answer := range a.answers {
		f := answer.Facts
		if f == nil {
			continue
		}
		a.Znodes = max(a.Znodes, f.Znodes)
		a.Connections += f.Connections
		a.ReadsPerSec += f.Load.Reads.PerSecond
		a.WritesPerSec += f.Load.Writes.PerSecond
		worst(&a.ReadP99Ms, f.Load.Reads.P99Millis)
		worst(&a.WriteP99Ms, f.Load.Writes.P99Millis)
		worst(&a.FsyncP99Ms, f.Load.Fsyncs.P99Millis)
		for _, d := range f.Disks {
			if h := d.FullInHours; h != nil && (a.DiskFullHours == nil || *h < *a.DiskFullHours) {
				a.DiskFullHours = h
			}
		}
		a.Backup.Configured = a.Backup.Configured || f.Backup.Configured
		a.Backup.EverySeconds = max(a.Backup.EverySeconds, f.Backup.EverySeconds)
		a.Backup.Failures += f.Backup.Failures
		if at := f.Backup.LastGood; at != nil && (a.Backup.LastGood == nil || at.After(*a.Backup.LastGood)) {
			a.Backup.LastGood = at
		}
	}
}

// resources adds findings for resources that a server is running out of.
func (a *assessment) resources(m *Member) {
	f, name := m.Facts, m.name()
	a.disks(f, name)
	a.fsyncs(f, name)
	if f.FilesAllowed > 0 && float64(f.FilesOpen) > maxOpenFilesRatio*float64(f.FilesAllowed) {
		a.find(FewFiles, Degraded, f.ID,
			"%s has %d of %d allowed files open: raise the limit (LimitNOFILE, ulimit -n)",
			name, f.FilesOpen, f.FilesAllowed)
	}
	for _, c := range f.Certificates {
		a.certificate(f.ID, name, c)
	}
}

// fsyncs adds a finding for a slow disk. The slower a disk is, the fewer samples the window has, so with few samples the most recent
// fsync counts as well. Only a single slow fsync that a fast one has followed is no more than a note, because any disk pauses occasionally.
func (a *assessment) fsyncs(f *Facts, name string) {
	var typical, unpaused, p99 float64
	pause := float64(f.LongestPauseMs) // it also prolongs the one fsync that is in progress
	samples := math.Round(f.Load.Fsyncs.PerSecond * f.Load.OverSeconds)
	if r := f.Load.Fsyncs; r.P99Millis != nil {
		p99 = *r.P99Millis
		if samples > 1 {
			typical, unpaused = *r.AverageMillis, *r.AverageMillis-pause/samples
		}
	}
	if samples < minFsyncs || f.DiskSlow {
		typical, unpaused = max(typical, float64(f.LastFsyncMs)), max(unpaused, float64(f.LastFsyncMs)-pause)
	}
	switch {
	case !probes.Working(f.Condition): // it has its own finding
	case unpaused >= fsyncVerySlow && float64(f.LastFsyncMs) < fsyncSlow && typical*samples-p99 < fsyncVerySlow*(samples-1):
		a.find(SlowFsync, Degraded, f.ID, "the disk of %s has just stalled: one fsync took %.0f ms, and the latest was fast again", name, p99)
	case unpaused >= fsyncVerySlow || f.DiskSlow:
		a.find(SlowFsync, Degraded, f.ID, "the disk of %s is very slow: an fsync takes %.0f ms, and every write that needs this disk "+
			"waits for one", name, typical)
	case p99-pause >= fsyncVerySlow || (p99-pause >= fsyncSlow && samples >= minFsyncs):
		a.find(SlowFsync, Note, f.ID, "the disk of %s is slow: p99 fsync latency is %.0f ms, which can delay writes", name, p99)
	}
}

// keptOutBy returns the member whose own problem keeps another member from joining it, or 0.
func (a *assessment) keptOutBy(id messages.ServerID) messages.ServerID {
	for _, other := range a.ids() {
		f := a.answers[other].Facts
		if f == nil || (a.Leader != 0 && a.Leader != other) {
			continue
		}
		if slices.ContainsFunc(f.findings, func(x feature.Finding) bool { return x.KeepsOut == id }) {
			return other
		}
	}
	return 0
}

// features adds the findings of a server's features.
func (a *assessment) features(m *Member) {
	for _, f := range m.Facts.findings {
		if f.Code == syncFailing && (a.has(roleFails, m.ID) || a.outsider(m.ID)) {
			continue // another finding has the same cause
		}
		if f.Code == notRestored && a.othersDiffer(f) {
			f.Text += "; the members have different backups, so merge their directories into one and restore from that"
			f.Next = "troupe help disaster-recovery"
		}
		if f.Code == notRestored && slices.ContainsFunc(a.Findings, func(x Finding) bool { return strings.HasSuffix(x.Text, f.Text) }) {
			continue // the members share the directory
		}
		severity := Note
		if f.Degraded {
			severity = Degraded
		}
		a.advise(f.Code, severity, m.ID, f.Next, "%s: %s", m.name(), f.Text)
	}
}

// othersDiffer reports whether a member has a finding with the same code but another text.
func (a *assessment) othersDiffer(f feature.Finding) bool {
	differs := func(x feature.Finding) bool { return x.Code == f.Code && x.Text != f.Text }
	return slices.ContainsFunc(a.Members, func(m Member) bool { return m.Facts != nil && slices.ContainsFunc(m.Facts.findings, differs) })
}

func (a *assessment) disks(f *Facts, name string) {
	if !probes.Working(f.Condition) {
		a.stalled(f, name)
		return
	}
	purge := ""
	if f.PurgeOff {
		purge = "; purging is off, and zkCleanup.sh does not see Troupe's files: set autopurge.purgeInterval=1 and restart the server"
	}
	if f.LogFull {
		severity, consequence := Degraded, ""
		switch {
		case !a.Writable && (f.ID == a.Leader || a.Leader != 0):
			severity = Down
		case f.State == Follower && a.OneMoreLoss:
			consequence = ": it serves reads but does not count toward the quorum, so one more failure would stop writes"
		case f.State == Follower:
			consequence = ": it serves reads but does not count toward the quorum"
		}
		if f.FilesUnusable {
			consequence += "; check first that its volumes are mounted and accessible"
		}
		a.advise(LogFull, severity, f.ID, "df -h "+logPath(f), "the disk of %s is full, and it accepts no writes%s", name, consequence+purge)
		return
	}
	for _, d := range f.Disks {
		look := "df -h " + d.Path
		switch hours := d.FullInHours; {
		case hours != nil && *hours <= fullSoon:
			a.advise(DiskFillsUp, Degraded, f.ID, look, "the disk of %s (%s) will be full in %s%s", name, d.Path, spanOfHours(*hours), purge)
		case d.FreeBytes < minDiskFree:
			a.advise(DiskLow, Degraded, f.ID, look, "the disk of %s (%s) has %s left%s", name, d.Path, text.FormatSize(d.FreeBytes), purge)
		case d.FreeInodes < min(minFreeInodes, d.Inodes/10):
			a.advise(DiskLow, Degraded, f.ID, "df -i "+d.Path, "the disk of %s (%s) has %s left, and each new snapshot or log file needs one%s",
				name, d.Path, text.Plural(d.FreeInodes, "inode"), purge)
		case hours != nil && *hours <= fullLater:
			a.advise(DiskFillsUp, Note, f.ID, look, "the disk of %s (%s) will be full in %s%s", name, d.Path, spanOfHours(*hours), purge)
		}
	}
}

// stalled adds the finding for a server whose disk does not respond.
func (a *assessment) stalled(f *Facts, name string) {
	severity, consequence := Degraded, "so a quorum cannot rely on that server"
	symptom := "an operation has been in progress for " + spanOfSeconds(f.DiskWaitSeconds)
	if f.SnapshotsStalled && !f.DiskStalled {
		symptom = "a snapshot write or a read does not complete"
	}
	switch standalone := len(a.q.Members.Members) == 0; {
	case standalone && f.DiskStalled && !a.Writable:
		severity, consequence = Down, "so writes and new sessions are unavailable"
	case standalone:
		consequence = "so writes may stop"
	}
	a.find(diskStalled, severity, f.ID, "the disk of %s has stalled: %s, %s", name, symptom, consequence)
}

func logPath(f *Facts) string {
	if len(f.Disks) == 0 {
		return ""
	}
	return f.Disks[0].Path
}

func (a *assessment) certificate(id messages.ServerID, name string, c Certificate) {
	left := c.Ends.Sub(a.Time)
	due, urgent := tlsconfig.Expiry{Lifetime: time.Duration(c.LifetimeSeconds) * time.Second}.Margins()
	switch {
	case left <= 0:
		a.find(Expires, Degraded, id, "%s has expired, so %s may fail to establish new connections for %s: renew the "+
			"file", c.File, name, c.UsedFor)
	case c.Kind == Revocations && c.LifetimeSeconds == 0: // it may be reissued every few days
	case left <= urgent:
		a.find(Expires, Degraded, id, "%s, which %s uses for %s, expires in %s: renew the file", c.File, name, c.UsedFor, Span(left))
	case left <= due:
		a.find(Expires, Note, id, "%s, which %s uses for %s, expires in %s: renew the file", c.File, name, c.UsedFor, Span(left))
	}
}

// backups checks that the newest backup across all members is recent enough.
func (a *assessment) backups() {
	if !a.Backup.Configured {
		return
	}
	every := time.Duration(a.Backup.EverySeconds) * time.Second
	late := every + every/10 + backupLate
	if at := a.Backup.LastGood; at != nil {
		if age := a.Time.Sub(*at); age > late {
			a.find(OldBackup, Degraded, 0, "the last successful backup is %s old, but one is due every %s", Span(age), Span(every))
		}
		return
	}
	up := int64(0)
	for _, answer := range a.answers {
		if f := answer.Facts; f != nil {
			up = max(up, f.UptimeSeconds)
		}
	}
	if a.Backup.Failures > 0 || up > int64(firstBackupLate/time.Second) {
		a.find(NoBackup, Degraded, 0, "backups are configured, but backup.dir has no valid backup of this ensemble yet")
	}
}
