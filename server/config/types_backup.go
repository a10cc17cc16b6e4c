package config

import (
	"errors"
	"math"
	"regexp"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/persistence/bucket/s3url"
)

// Backup configures the scheduled backups that the leader saves.
type Backup struct {
	Dir   string // a path or an s3:// URL; empty disables scheduled backups
	Every string // unparsed value; see Schedule
	Keep  string // unparsed value; see Retention
	// KeyFile is a file of age identities. If it is empty, scheduled backups and the archived log are not encrypted.
	KeyFile string
}

// Schedule defines when backups are taken: at a fixed interval, or daily at a time of day.
type Schedule struct {
	Interval time.Duration // 0 means daily
	At       time.Duration // time of day, as an offset from midnight
}

// Retention defines which backups are kept: a fixed number, or those below a maximum age.
type Retention struct {
	Count int           // 0 means that Age applies
	Age   time.Duration // 0 means that Count applies
}

const minBackupInterval = time.Minute

// minutesOrMonths matches the unit m, which means months in the retention of other backup tools.
var minutesOrMonths = regexp.MustCompile(`(?i)m([^a-z]|$)`)

// Schedule parses Every.
func (b Backup) Schedule() (Schedule, error) {
	if t, err := time.Parse("15:04", b.Every); err == nil {
		return Schedule{At: time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute}, nil
	}
	d, err := notation.Duration(b.Every)
	if err != nil || d < minBackupInterval {
		return Schedule{}, errors.New("allowed: an interval of at least 1m, such as 30m, 6h or 1d, or a time of day from 00:00 to 23:59")
	}
	return Schedule{Interval: d}, nil
}

// Retention parses Keep.
func (b Backup) Retention() (Retention, error) {
	if n, err := notation.Count(b.Keep); err == nil && n > 0 && n <= math.MaxInt {
		return Retention{Count: int(n)}, nil
	}
	if minutesOrMonths.MatchString(b.Keep) {
		return Retention{}, errors.New("the unit m is ambiguous here: write an age in hours or days, such as 180d for six months")
	}
	d, err := notation.Duration(b.Keep)
	if err != nil || d <= 0 {
		return Retention{}, errors.New("allowed: a number of backups (at least 1), or an age such as 12h or 30d")
	}
	return Retention{Age: d}, nil
}

func (l *loader) validateBackup() {
	b := l.cfg.Backup
	if err := s3url.Check(b.Dir); err != nil {
		l.fail("backup.dir", err.Error())
	}
	if _, err := b.Schedule(); err != nil {
		l.fail("backup.every", err.Error())
	}
	if _, err := b.Retention(); err != nil {
		l.fail("backup.keep", err.Error())
	}
}
