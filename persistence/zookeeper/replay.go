package zookeeper

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// replay holds the state for applying the transactions after a snapshot.
type replay struct {
	r *reader
	b *Builder
	// last is the last applied transaction. Initially it is the last transaction before the snapshot started.
	last     messages.Zxid
	logs     int
	replayed int64
	checker  *Checker // nil until the first digest
	file     string   // the log that holds the current transaction
	offset   int64    // the position of that transaction
	// exact is the last transaction whose effects may be partly in the snapshot. It is 0 if the snapshot does not record this zxid, and
	// the tree is then known to be exact only from the first digest that matches.
	exact      messages.Zxid
	matched    int64
	unverified int64             // number of digests at the end that neither confirm nor contradict the tree
	mismatch   *disk.DamageError // nil if the last digest was accepted
	checked    bool              // the tree is known to be exact
	notices    []string
	missing    []string // see State.Missing
	gap        string   // evidence of a gap, which is added to the missing field unless a matching digest proves that nothing is missing
}

func (r *reader) replay(b *Builder, from, exact messages.Zxid) error {
	p := &replay{r: r, b: b, last: from, exact: exact}
	if exact == 0 || exact < from {
		p.exact = 0
		p.checked = from == 0 // there is no snapshot, or no transactions ran while it was written
	}
	logs := r.logs
	for len(logs) > 1 && logs[1].zxid <= from+1 {
		logs = logs[1:]
	}
	p.logs = len(logs)
	if len(logs) > 0 && logs[0].zxid > from+1 && (r.skipErr != nil || from.Counter() != 0) {
		p.gap = fmt.Sprintf("the first log after %v is %s: if earlier logs were removed, their transactions are missing",
			from, logs[0].path)
	}
	var total, done int64
	for _, f := range logs {
		info, err := r.fs.Stat(f.path)
		if err != nil {
			return err
		}
		total += info.Size
	}
	for i, f := range logs {
		l, err := openLog(r.fs, f, i == len(logs)-1)
		if err != nil {
			return err
		}
		err = p.log(l, done, total)
		if err = errors.Join(err, l.in.Close()); err != nil {
			return err
		}
		if l.notice != "" {
			p.notices = append(p.notices, l.notice)
		}
		if l.unread {
			p.missing = append(p.missing, l.path+" has unreadable data after a gap of zeros")
		}
		done += l.size
	}
	if p.logs > 0 {
		r.o.Progress(Progress{Phase: "log", Done: total, Total: total, Records: p.replayed})
	}
	return p.finish()
}

// progressRecords is the number of transactions between progress reports.
const progressRecords = 4096

func (p *replay) log(l *logFile, done, total int64) error {
	for {
		body, at, err := l.next()
		if err != nil || body == nil {
			return err
		}
		t, err := txn.Decode(body)
		if err != nil {
			return l.damage(at, err.Error())
		}
		zxid := t.Header.Zxid
		p.r.logged = max(p.r.logged, zxid)
		if zxid <= p.last { // older than the snapshot, or a duplicate left by a log truncation
			continue
		}
		if !zxid.Follows(p.last) {
			return &disk.DamageError{File: l.path, Offset: at, What: fmt.Sprintf("transaction %v directly follows %v", zxid, p.last),
				Lost: "the transactions between them", Remedy: missingFileRemedy}
		}
		p.file, p.offset = l.path, at
		if err := p.apply(&t); err != nil {
			return &disk.DamageError{File: l.path, Offset: at, What: err.Error(), Lost: "this transaction and all later ones",
				Remedy: otherMemberRemedy}
		}
		p.last = zxid
		if p.replayed++; p.replayed%progressRecords == 0 {
			p.r.o.Progress(Progress{Phase: "log", Done: done + l.s.at, Total: total, Records: p.replayed})
		}
	}
}

// apply applies a transaction and compares the digest.
func (p *replay) apply(t *txn.Txn) error {
	if p.checker == nil && t.Checked && !p.b.incomparable && !p.r.o.IgnoreDigests {
		p.b.addBuiltIn()
		p.checker = NewChecker(p.b.loader.Tree())
	}
	if p.checker == nil {
		return p.b.Apply(t)
	}
	p.checker.Before(&t.Header, t.Body)
	if err := p.b.Apply(t); err != nil {
		return err
	}
	p.checker.After()
	if t.Checked {
		p.compare(t)
	}
	return nil
}

// compare checks a transaction's digest. A mismatch is not final, because a later digest that matches proves that the tree is intact.
func (p *replay) compare(t *txn.Txn) {
	zxid := t.Header.Zxid
	// A mismatch is expected while the tree is fuzzy, so it is no reason to try other charsets.
	if zxid < p.exact && p.checker.explain(t.Digest) || zxid >= p.exact && p.checker.Accepts(t.Digest) {
		p.checked, p.mismatch = true, nil
		if p.unverified++; !p.checker.guessed {
			p.matched, p.unverified = p.matched+1, 0
		}
		return
	}
	p.checker.differs = true
	if p.mismatch != nil && p.mismatch.File != p.r.state.Snapshot {
		return // the first mismatch of the exact tree is the one to report
	}
	p.mismatch = &disk.DamageError{File: p.r.state.Snapshot, Lost: "the correctness of the tree", Remedy: digestRemedy,
		What: fmt.Sprintf("digest mismatch after transaction %v (%v %s): computed %x, but ZooKeeper had %x",
			zxid, t.Header.Op, target(t.Body), p.checker.sum(), t.Digest)}
	if p.checked || p.exact != 0 && zxid > p.exact {
		p.mismatch.File, p.mismatch.Offset, p.mismatch.Lost = p.file, p.offset, "this transaction and all later ones"
	}
}

const digestRemedy = otherMemberRemedy + ". If node names contain non-ASCII characters and ZooKeeper's JVM had an uncommon default " +
	"charset, the data may be intact: set digest.enabled=false to skip this check"

// target describes what a transaction changes, for error messages.
func target(body messages.TxnBody) string {
	switch b := body.(type) {
	case *messages.CloseSessionTxn:
		return "with " + text.Plural(len(b.Paths), "node")
	case *messages.MultiTxn:
		if len(b.Ops) > 0 {
			return fmt.Sprintf("of %s, the first on %s", text.Plural(len(b.Ops), "operation"), target(b.Ops[0].Body))
		}
	}
	return messages.TxnPath(body)
}

// finish completes the tree. The logs contain every transaction that ran during the snapshot, so the last digest must always match.
func (p *replay) finish() error {
	if p.isLone() {
		if err := p.acceptLone(); err != nil {
			return err
		}
	}
	if !reached(p.last, p.exact) {
		return fmt.Errorf("%w: it was completed at %v, but the logs end at %v", errShort, p.exact, p.last)
	}
	t, err := p.b.Finish(p.last)
	if err != nil {
		return err
	}
	if p.mismatch != nil {
		return p.mismatch
	}
	if p.unverified > 0 {
		p.notices = append(p.notices, fmt.Sprintf("the digests of the last transactions (%d) were not compared, because ZooKeeper computes "+
			"them incorrectly after certain writes; their checksums in the log are valid", p.unverified))
	}
	if p.gap != "" && p.matched == 0 {
		p.notices, p.missing = append(p.notices, p.gap), append(p.missing, p.gap)
	}
	s := &p.r.state
	s.Missing = append(s.Missing, p.missing...)
	s.Tree, s.Last, s.Logs, s.Replayed, s.Checked = t, p.last, p.logs, p.replayed, p.matched
	s.Release, s.Notices = p.b.releaseHints.String(), append(s.Notices, p.notices...)
	return nil
}
