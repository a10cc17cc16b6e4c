package status

import (
	"errors"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	files "github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/feature"
)

// disk is a directory whose free space is monitored.
type disk struct {
	Disk
	free func() (int64, error)
	// reclaimable returns the space that backup.dir would give back to the disk. The forecast counts it as free.
	reclaimable func() (bytes int64, known bool)
	trend       trend

	lastFree, lastArchive int64 // of the previous sample
}

// fileFacts holds the facts that are read from the file system.
type fileFacts struct {
	disks        []Disk
	certificates []Certificate
	findings     []feature.Finding
}

func (c *Collector) sampleDisks() {
	minute := c.env.Runtime.Clock.MonoUs() / time.Minute.Microseconds()
	for i := range c.disks {
		archive, known := c.disks[i].reclaimable()
		if free, err := c.disks[i].free(); err == nil && known {
			c.addToTrend(&c.disks[i], minute, free, archive)
		}
	}
}

func (c *Collector) newDisk(holds, dir string) disk {
	d := disk{Holds: holds, Path: absolute(dir), free: func() (int64, error) { return c.env.FS.Free(dir) }}
	d.reclaimable = func() (int64, bool) {
		if schedule := c.from.Backups.Schedule; schedule != nil {
			return schedule.Reclaimable(holds == "snapshots")
		}
		return 0, true
	}
	return d
}

// addToTrend records a sample. If most of the archive has disappeared and the free space has hardly changed, an operator has moved it.
// That is not growth, so the trend starts again.
func (c *Collector) addToTrend(d *disk, minute, free, archive int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if gone := d.lastArchive - archive; gone > max(archive, trendNoise) && max(free-d.lastFree, d.lastFree-free) < gone/2 {
		d.trend = trend{}
	}
	d.lastFree, d.lastArchive = free, archive
	d.trend.sample(minute, free+archive)
}

// readFiles measures the disks and checks the certificate files. It blocks while a disk hangs, so it holds no lock during I/O.
func (c *Collector) readFiles() (f fileFacts) {
	snapshots, logs := c.env.Store.Sizes()
	used := map[string]int64{"data": snapshots + logs, "log": logs, "snapshots": snapshots}
	for i := range c.disks {
		d := &c.disks[i]
		if free, err := d.free(); err == nil {
			one := c.describe(d, used[d.Holds], free)
			if _, onDisk := c.env.FS.(files.OSFS); onDisk {
				one.Inodes, one.FreeInodes = inodes(d.Path)
			}
			f.disks = append(f.disks, one)
		}
	}
	for _, e := range c.from.Certificates.Expires() {
		f.certificates = append(f.certificates, Certificate{
			UsedFor: e.Use, Kind: kindOf(e.What), File: e.File, Ends: e.Ends.UTC(), LifetimeSeconds: int64(e.Lifetime / time.Second),
		})
	}
	if changed := c.from.ChangedFiles(); len(changed) > 0 {
		text := "it needs a restart to apply the changes in " + strings.Join(changed, " and ")
		f.findings = []feature.Finding{{Code: RestartPending, Text: text, Next: feature.KindOf(RestartPending).Next}}
	}
	return f
}

// describe combines a measurement of a disk with its trend.
func (c *Collector) describe(d *disk, used, free int64) Disk {
	c.mu.Lock()
	defer c.mu.Unlock()
	one := d.Disk
	one.UsedBytes, one.FreeBytes, one.HistorySeconds = used, free, d.trend.history()*60
	if growth, known := d.trend.growth(); known {
		one.GrowthBytesPerHour = &growth
		if growth > 0 {
			archive, _ := d.reclaimable()
			one.FullInHours = new(float64(free+archive) / float64(growth))
		}
	}
	return one
}

func kindOf(what error) string {
	switch {
	case errors.Is(what, tlsconfig.ErrTrust):
		return Trust
	case errors.Is(what, tlsconfig.ErrCRL):
		return Revocations
	}
	return Key
}
