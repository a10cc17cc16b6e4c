package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// When identifies a point in history: Time if it is set, and otherwise Zxid, the last transaction to include.
type When struct {
	Zxid messages.Zxid
	Time time.Time
	Part Part // the zero value selects the whole tree
}

// Part limits a state to one subtree, so that it needs little memory if the subtree is small. The tree then has only the persistent nodes
// at, above and below Top, and those in /zookeeper.
type Part struct {
	Top string
	// AcrossGaps accepts missing transactions before the creation of Top. Only Top and its descendants are then exact.
	AcrossGaps bool
	// If UndoFrom is not 0, the deletes of the session Undo from that zxid on are omitted.
	UndoFrom messages.Zxid
	Undo     messages.SessionID
}

// undoes reports whether the deletes of a transaction are omitted. Those of a put are only intermediate steps.
func (p *Part) undoes(h *messages.TxnHeader) bool {
	return p.UndoFrom != 0 && h.Zxid >= p.UndoFrom && h.Session == p.Undo && h.Op != messages.OpPut
}

// State is the tree at a point in history.
type State struct {
	Tree *tree.Tree // Tree.LastZxid is the last transaction included
	// Newest reports that no later transaction is known. Without Place.Store, transactions from the last few minutes may not have been
	// archived yet.
	Newest bool
	// Time is the time of the last transaction that was replayed, or else of the backup or snapshot.
	Time time.Time
	// Ensemble is the id in the ensemble's newest backup, or 0 if there is none.
	Ensemble messages.EnsembleID
}

// Latest selects the newest state that the files contain.
func Latest() When { return When{Zxid: lineage.Unlimited} }

// ErrIncomplete reports that the Latest state cannot be reached, because the log after the newest backup has a gap or is damaged, or
// because a file that may be newer cannot be read.
var ErrIncomplete = errors.New("the archived log is incomplete")

// TreeAt reconstructs the tree at a point in history. If p.Backups is a bucket that cannot be read, it uses only the files of p.Store.
// It returns headroom.ErrInsufficient instead of exceeding p.Memory. progress may be nil.
func TreeAt(ctx context.Context, p Place, when When, progress func(persistence.Progress)) (*State, error) {
	if progress == nil {
		progress = func(persistence.Progress) {}
	}
	defer lineage.Hold(p.Store, p.Backups)()
	local := p.FS
	if p.Store != nil {
		p.FS = bucket.MountForReading(ctx, local, p.Backups)
	} else { // there are no other files to fall back on, so a slow directory is worth waiting for
		p.FS = bucket.Mount(ctx, local, p.Backups)
	}
	s, err := treeAt(ctx, p, when, progress)
	failure := bucket.Failure(p.FS)
	if failure == nil {
		return s, err
	}
	if p.Store != nil && ctx.Err() == nil {
		p.FS, p.Backups = local, ""
		if s, err = treeAt(ctx, p, when, progress); err == nil {
			return s, nil
		}
		return nil, fmt.Errorf("%w; this server's own files do not suffice: %w", failure, err)
	}
	return nil, failure
}

func treeAt(ctx context.Context, p Place, when When, progress func(persistence.Progress)) (*State, error) {
	line, err := p.open(nil)
	if err != nil {
		return nil, err
	}
	w := &walker{place: p, line: line, log: line.Cursor(), part: when.Part, timeout: lineage.LogTimeout}
	defer w.log.Close()
	s, err := w.treeAt(ctx, when, progress)
	if err == nil || errors.Is(err, encryption.ErrKey) || errors.Is(err, disk.ErrDamaged) || errors.Is(err, headroom.ErrInsufficient) ||
		ctx.Err() != nil {
		return s, err
	}
	switch skipped := cmp.Or(line.KeyError(), line.UnreadableAfter(w.log.At())); { // a skipped file may be the cause
	case skipped == nil || errors.Is(err, skipped):
		return nil, err
	case len(line.Bases) == 0 && errors.Is(skipped, encryption.ErrKey):
		return nil, skipped
	default:
		return nil, fmt.Errorf("%w; %w", err, skipped)
	}
}

func (w *walker) treeAt(ctx context.Context, when When, progress func(persistence.Progress)) (_ *State, err error) {
	zxid, newest := when.Zxid, false
	if !when.Time.IsZero() {
		zxid, newest, err = w.find(ctx, when.Time)
		if err != nil {
			return nil, fmt.Errorf("reconstruct the state at %s: %w", when.Time.Local().Format(timeLayout), err)
		}
	}
	s, err := w.build(ctx, zxid, progress)
	if err != nil && zxid == lineage.Unlimited {
		return nil, fmt.Errorf("reconstruct the newest state: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("reconstruct the state at %v: %w", zxid, err)
	}
	s.Newest = s.Newest || newest
	if backups := w.line.Backups; len(backups) > 0 {
		s.Ensemble = backups[len(backups)-1].Info.Ensemble
	}
	return s, nil
}

// build reconstructs the tree as of zxid, starting from the newest intact snapshot or backup at or before that zxid.
func (w *walker) build(ctx context.Context, zxid messages.Zxid, progress func(persistence.Progress)) (*State, error) {
	if err := w.line.Abandoned(zxid); err != nil {
		return nil, fmt.Errorf("%w; a backup of that branch can be restored by name", err)
	}
	err := w.tooOld("from before that transaction")
	var skipped error
	for i := len(w.line.Bases) - 1; i >= 0; i-- {
		b := &w.line.Bases[i]
		if b.Zxid > zxid || (w.part.UndoFrom != 0 && b.Zxid >= w.part.UndoFrom) {
			continue
		}
		t, _, bad := w.place.load(ctx, b, w.part.Top, progress)
		if errors.Is(bad, disk.ErrDamaged) {
			err = bad
			skipped = cmp.Or(skipped, bad)
			continue // an older snapshot or backup plus the log yields the same state
		}
		if bad != nil {
			return nil, bad
		}
		w.log.MoveTo(b.Zxid)
		state, err := w.replay(ctx, t, b.Time, zxid, progress)
		if err != nil && skipped != nil {
			err = fmt.Errorf("%w; a later starting point was skipped: %w", err, skipped)
		}
		return state, err
	}
	if !w.part.AcrossGaps {
		return nil, err
	}
	w.log.MoveTo(0)
	state, replayErr := w.replay(ctx, tree.NewPart(w.part.Top, 0), time.Time{}, zxid, progress)
	if gap, ok := errors.AsType[*gapError](replayErr); ok && gap.after == 0 && gap.reason == nil {
		return nil, err
	}
	return state, replayErr
}

// replay is like apply, but starts again with an empty tree after each gap if the part allows that.
func (w *walker) replay(
	ctx context.Context, t *tree.Tree, at time.Time, zxid messages.Zxid, progress func(persistence.Progress),
) (*State, error) {
	var crossed error
	for {
		state, err := w.apply(ctx, t, at, zxid, progress)
		if gap, ok := errors.AsType[*gapError](err); ok && w.part.AcrossGaps && gap.next < zxid {
			crossed = err
			t = tree.NewPart(w.part.Top, gap.next)
			w.log.MoveTo(gap.next)
			continue
		}
		if err != nil || crossed == nil {
			return state, err
		}
		if top, ok := state.Tree.LookupString(w.part.Top); !ok || top.Czxid() == 0 {
			return nil, crossed
		}
		return state, nil
	}
}

// checkEnd returns an error if the history may end at a zxid only because a file is unreadable.
func (w *walker) checkEnd(last messages.Zxid) error {
	if damage := cmp.Or(w.log.Damage(), w.line.UnreadableAfter(last)); damage != nil {
		return fmt.Errorf("%w after %v: %w", ErrIncomplete, last, damage)
	}
	return nil
}

// progressEvery is the number of transactions between progress reports.
const progressEvery = 16384

// apply replays the log onto t, which is the state at the given time, up to the given zxid.
func (w *walker) apply(
	ctx context.Context, t *tree.Tree, at time.Time, zxid messages.Zxid, progress func(persistence.Progress),
) (*State, error) {
	claim := w.place.Claim()
	defer claim.Release()
	var result tree.Result
	for n := int64(1); ; n++ {
		if t.LastZxid() == zxid {
			return &State{Tree: t, Time: at}, nil
		}
		s, err := w.next(ctx)
		switch {
		case errors.Is(err, io.EOF) && zxid == lineage.Unlimited:
			if err := w.checkEnd(t.LastZxid()); err != nil {
				return nil, err
			}
			return &State{Tree: t, Time: at, Newest: true}, nil
		case errors.As(err, new(*gapError)) && zxid == lineage.Unlimited:
			return nil, fmt.Errorf("%w after %v: %w", ErrIncomplete, t.LastZxid(), err)
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("no transactions after %v are known", t.LastZxid())
		case err != nil:
			return nil, err
		case s.zxid() > zxid:
			return &State{Tree: t, Time: at}, nil // no transaction has exactly that zxid
		case s.restore == nil:
			err = w.applyTxn(t, s, claim, &result)
		case w.line.BaseAt(s.zxid()) != nil:
			t, _, err = w.place.load(ctx, w.line.BaseAt(s.zxid()), w.part.Top, progress)
		case w.part.AcrossGaps:
			err = &gapError{after: t.LastZxid(), next: s.zxid(), reason: errRestoreLost}
		default:
			err = fmt.Errorf("it is after the restore at %v, and no snapshot or backup between the two remains", s.zxid())
		}
		if err != nil {
			return nil, err
		}
		if ms := s.timeMs(); ms != 0 {
			at = time.UnixMilli(ms)
		}
		if n%progressEvery == 0 {
			progress(persistence.Progress{Phase: "log", Records: n})
		}
	}
}

var errRestoreLost = errors.New("a restore replaced the data, and no snapshot or backup of its result remains")

// applyTxn applies a transaction, and fails if the next one may not fit into memory. The log does not show in advance how large the tree
// gets, so the claim stays one step ahead of it.
func (w *walker) applyTxn(t *tree.Tree, s *step, claim *headroom.Claim, result *tree.Result) error {
	before := t.MemorySize()
	if w.part.Top != "" {
		t.ApplyPart(w.part.Top, &s.header, s.body, w.part.undoes(&s.header), result)
	} else if err := t.Apply(&s.header, s.body, result); err != nil {
		return err
	}
	return claim.Reserve(t.MemorySize() - before)
}
