package config

import (
	"errors"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/server/internal/s3url"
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

const (
	minBackupInterval = time.Minute
	day               = 24 * time.Hour
)

// Schedule parses Every.
func (b Backup) Schedule() (Schedule, error) {
	if t, err := time.Parse("15:04", b.Every); err == nil {
		return Schedule{At: time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute}, nil
	}
	d, err := parseAge(b.Every)
	if err != nil || d < minBackupInterval {
		return Schedule{}, errors.New("allowed: an interval of at least 1m, such as 30m, 6h or 1d, or a time of day from 00:00 to 23:59")
	}
	return Schedule{Interval: d}, nil
}

// Retention parses Keep.
func (b Backup) Retention() (Retention, error) {
	if n, err := strconv.Atoi(b.Keep); err == nil && n > 0 {
		return Retention{Count: n}, nil
	}
	d, err := parseAge(b.Keep)
	if err != nil || d <= 0 {
		return Retention{}, errors.New("allowed: a number of backups (at least 1), or an age such as 12h or 30d")
	}
	return Retention{Age: d}, nil
}

// parseAge parses a Go duration or a number of days such as 30d.
func parseAge(text string) (time.Duration, error) {
	if n := len(text); n > 1 && text[n-1] == 'd' {
		days, err := strconv.ParseUint(text[:n-1], 10, 16)
		return time.Duration(days) * day, err
	}
	return time.ParseDuration(text)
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
