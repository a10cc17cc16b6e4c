package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestBackupKeys(t *testing.T) {
	for text, want := range map[string]Schedule{
		"24h": {Interval: 24 * time.Hour}, "7d": {Interval: 7 * 24 * time.Hour}, "90m": {Interval: 90 * time.Minute},
		"03:00": {At: 3 * time.Hour}, "23:59": {At: 24*time.Hour - time.Minute}, "00:00": {},
	} {
		if got, err := (Backup{Every: text}).Schedule(); err != nil || got != want {
			t.Errorf("every %s: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]Retention{"14": {Count: 14}, "30d": {Age: 30 * 24 * time.Hour}, "12h": {Age: 12 * time.Hour}} {
		if got, err := (Backup{Keep: text}).Retention(); err != nil || got != want {
			t.Errorf("keep %s: %+v, %v", text, got, err)
		}
	}
	for _, keys := range []map[string]string{
		{"backup.every": "24:00"}, {"backup.every": "10s"}, {"backup.every": "d"}, {"backup.every": "5"}, {"backup.keep": "0"},
		{"backup.keep": "6m"}, {"backup.keep": "6M"}, {"backup.keep": "6m2d"}, {"backup.keep": "1.000"},
		{"backup.keep": "-3d"}, {"backup.keep": "all"}, {"backup.dir": "gs://bucket/troupe"}, {"backup.dir": "s3://"},
	} {
		if _, _, err := Load("", nil, keys); err == nil {
			t.Errorf("%v was accepted", keys)
		}
	}
}

func TestBucketIsNotARelativePath(t *testing.T) {
	for _, extra := range []string{"", "paths.relativeTo=config\n"} {
		file := filepath.Join(t.TempDir(), "zoo.cfg")
		if err := os.WriteFile(file, []byte(extra+"dataDir=/data\nclientPort=2181\nbackup.dir=s3://bucket/troupe\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, warnings, err := Load(file, nil, nil)
		if err != nil || len(warnings) > 0 || c.Backup.Dir != "s3://bucket/troupe" {
			t.Errorf("with %q: %v, %v", extra, warnings, err)
		}
	}
}
