package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
)

// Catalog lists the backups in a directory and the states that can be reconstructed. Its JSON form is read by scripts.
type Catalog struct {
	Dir      string            `json:"dir"`                // empty if backup.dir is not set
	Server   messages.ServerID `json:"server,omitempty"`   // the member that read the directory
	Ensemble string            `json:"ensemble,omitempty"` // the id of that member's ensemble
	Backups  []Entry           `json:"backups"`            // of all ensembles, oldest first
	Ranges   []Range           `json:"ranges"`             // oldest first; null if they were not determined
	Problems []string          `json:"problems"`           // unreadable files, and the reason why Ranges is null
	// Archived is the newest state that the directory provides without the servers' own logs. It is set only with Ranges, by a server
	// whose ensemble has a backup there.
	Archived *Moment `json:"archived,omitempty"`
	// KeyMissing reports that one of the Problems is a file of the ensemble that no key decrypts.
	KeyMissing bool `json:"key_missing,omitempty"`
}

// Entry describes a backup file by its header.
type Entry struct {
	File       string    `json:"file"`
	Time       time.Time `json:"time"`
	Zxid       string    `json:"zxid"`
	FileBytes  int64     `json:"file_bytes"`
	Nodes      uint64    `json:"nodes"`
	Ensemble   string    `json:"ensemble"` // empty if the ensemble had no id yet
	Incomplete bool      `json:"possibly_incomplete"`
	// Server is the member that has the file, or 0 if Catalog.Server has it.
	Server messages.ServerID `json:"server,omitempty"`
}

// Range is a part of the history without gaps: TreeAt can reconstruct every state in it, provided that the backups are intact.
type Range struct {
	FromTime time.Time `json:"from_time"`
	FromZxid string    `json:"from_zxid"`
	ToTime   time.Time `json:"to_time"`
	ToZxid   string    `json:"to_zxid"`
	Present  bool      `json:"present"` // the range ends with the server's current state
}

// Moment identifies a state by its last transaction.
type Moment struct {
	Time time.Time `json:"time"`
	Zxid string    `json:"zxid"`
}

// Catalog lists the backups in p.Backups. If withRanges is true, it also determines the ranges, without verifying every record in them.
func (p Place) Catalog(ctx context.Context, withRanges bool) (*Catalog, error) {
	p.FS = bucket.MountForReading(ctx, p.FS, p.Backups)
	c := &Catalog{Dir: p.Backups, Backups: []Entry{}, Problems: []string{}}
	if p.Store != nil && p.Store.EnsembleID() != 0 {
		p.Ensemble = p.Store.EnsembleID()
		c.Ensemble = p.Ensemble.String()
	}
	var cache lineage.Cache
	if p.Backups != "" {
		files, unreadable, err := cache.Backups(p.FS, p.Keys, p.Backups)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			c.Backups = append(c.Backups, entryOf(&f))
		}
		slices.SortStableFunc(c.Backups, func(a, b Entry) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.File, b.File)) })
		for _, err := range unreadable {
			c.Problems = append(c.Problems, err.Error())
		}
		c.KeyMissing = len(cache.Locked(p.Ensemble, p.Store == nil)) > 0
	}
	if withRanges {
		var err error
		if c.Ranges, err = p.ranges(ctx, &cache, c); err != nil {
			if errors.Is(err, ErrShared) {
				err = fmt.Errorf("%w: select one with --from-ensemble ID", err)
			}
			c.Problems = append(c.Problems, "cannot determine the range of point-in-time restore: "+err.Error())
		}
	}
	return c, cmp.Or(ctx.Err(), bucket.Failure(p.FS))
}

func entryOf(b *lineage.Backup) Entry {
	i := &b.Info
	e := Entry{File: b.Path, Time: i.Time.UTC(), Zxid: i.Zxid.String(), FileBytes: i.FileBytes, Nodes: i.Nodes}
	if e.Incomplete = i.Incomplete; i.Ensemble != 0 {
		e.Ensemble = i.Ensemble.String()
	}
	return e
}

// ranges follows the logs from the oldest snapshot or backup, and after each gap from the next one. It adds to c.Problems.
func (p Place) ranges(ctx context.Context, cache *lineage.Cache, c *Catalog) ([]Range, error) {
	defer lineage.Hold(p.Store, p.Backups)()
	line, err := p.open(cache)
	if err != nil {
		return nil, err
	}
	locked := false
	for _, err := range line.UnreadableSegments(0) {
		if !locked || !errors.Is(err, encryption.ErrKey) { // one line suffices for a missing key
			c.Problems = append(c.Problems, err.Error())
		}
		locked = locked || errors.Is(err, encryption.ErrKey)
	}
	c.KeyMissing = c.KeyMissing || locked
	w := &walker{place: p, line: line, log: line.Cursor()}
	defer w.log.Close()
	ranges := []Range{}
	for bases := line.Bases; len(bases) > 0; {
		w.log.MoveTo(bases[0].Zxid)
		r := Range{FromZxid: bases[0].Zxid.String(), FromTime: bases[0].Time}
		end, err := w.extend(ctx, &r)
		if err != nil {
			return nil, err
		}
		for ; len(bases) > 0 && bases[0].Zxid <= end; bases = bases[1:] {
			if at := bases[0].Time; at.Before(r.FromTime) {
				r.FromTime = at
			} else if at.After(r.ToTime) {
				r.ToTime = at
			}
		}
		r.ToZxid, r.FromTime, r.ToTime = end.String(), r.FromTime.UTC(), r.ToTime.UTC()
		ranges = append(ranges, r)
	}
	if p.Store != nil && len(line.Backups) > 0 {
		c.Archived, err = archivedEnd(ctx, line.WithoutStore())
	}
	return ranges, err
}

// archivedEnd follows the archived log from the newest backup up to its end or its first gap.
func archivedEnd(ctx context.Context, line *lineage.History) (*Moment, error) {
	newest := line.Backups[len(line.Backups)-1].Info
	w := &walker{line: line, log: line.Cursor()}
	defer w.log.Close()
	w.log.MoveTo(newest.Zxid)
	r := Range{ToTime: newest.Time}
	end, err := w.extend(ctx, &r)
	if err != nil {
		return nil, err
	}
	return &Moment{Time: r.ToTime.UTC(), Zxid: end.String()}, nil
}

// extend follows the logs up to their end or the next gap. It sets r.ToTime and r.Present, and returns the last zxid that it reached.
func (w *walker) extend(ctx context.Context, r *Range) (messages.Zxid, error) {
	for file := ""; ; {
		end := w.log.At()
		s, err := w.next(ctx)
		switch {
		case errors.Is(err, io.EOF) || errors.As(err, new(*gapError)):
			r.Present = w.place.Store != nil && errors.Is(err, io.EOF)
			return end, nil
		case err != nil:
			return 0, err
		case s.restore != nil && w.line.BaseAt(s.zxid()) == nil:
			return end, nil
		}
		if at := time.UnixMilli(s.timeMs()); at.After(r.ToTime) {
			r.ToTime = at
		}
		if s.file != file {
			file = s.file
			w.log.SkipSegments()
		}
	}
}
