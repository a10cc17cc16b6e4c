package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// The writes in this file find out what happened after a reply was lost. They read only after a sync, because the next server may not
// have applied the write yet.

// CreateProtected creates exactly one node even if replies are lost, and returns its path and Stat. The last element of path must contain
// an ID that is unique to this call, such as a random UUID: after a connection loss, the node is recognized by that name.
//
// If CreateProtected returns an error, no node remains. A node that may have been created is deleted in the background, for as long as the
// session lives. A persistent node can therefore remain if the session ends first; the error then has OutcomeUnknown. If another client
// deletes the node before its lost reply is resolved, the node is created again.
func (c *Client) CreateProtected(ctx context.Context, path string, data []byte, o CreateOptions) (string, Stat, error) {
	if messages.BaseName(path) == "" {
		err := fmt.Errorf("%w: the last element of the path must contain a unique ID", ErrBadArguments)
		return "", Stat{}, &Error{Op: o.Mode.op(true), Path: path, Err: err, outcome: OutcomeNotSent}
	}
	var created string
	var stat Stat
	uncertain := false // an attempt may have created a node
	err := c.repeat(ctx, isLoss, func() (err error) {
		if uncertain {
			if created, stat, err = c.adopt(ctx, path, o.Mode); err != nil || created != "" {
				return err
			}
		}
		created, stat, err = c.CreateStat(ctx, path, data, o)
		if err != nil {
			uncertain = uncertain || OutcomeOf(err) == OutcomeUnknown
			return err
		}
		if uncertain { // the earlier request may have been delayed until after the sync
			return c.deleteCreated(ctx, path, o.Mode, created)
		}
		return nil
	})
	if err == nil {
		return created, stat, nil
	}
	if uncertain {
		go func() {
			ctx := context.WithoutCancel(ctx)
			c.logLeftover(path, c.repeat(ctx, isTemporary, func() error { return c.deleteCreated(ctx, path, o.Mode, "") }))
		}()
	}
	return "", Stat{}, unknownIf(uncertain, err)
}

// adopt returns the node that an earlier attempt of CreateProtected created, or "" if there is none. It deletes any duplicates.
func (c *Client) adopt(ctx context.Context, path string, mode Mode) (string, Stat, error) {
	found, err := c.findCreated(ctx, path, mode)
	if err != nil || len(found) == 0 {
		return "", Stat{}, err
	}
	if err := c.deleteAll(ctx, found[1:]); err != nil {
		return "", Stat{}, err
	}
	stat, err := c.Exists(ctx, found[0])
	if err != nil {
		return "", Stat{}, ignoreNoNode(err)
	}
	return found[0], stat, nil
}

// deleteCreated deletes the nodes that CreateProtected created for path, except keep.
func (c *Client) deleteCreated(ctx context.Context, path string, mode Mode, keep string) error {
	found, err := c.findCreated(ctx, path, mode)
	if err != nil {
		return err
	}
	return c.deleteAll(ctx, slices.DeleteFunc(found, func(p string) bool { return p == keep }))
}

func (c *Client) deleteAll(ctx context.Context, paths []string) error {
	for _, path := range paths {
		if err := ignoreNoNode(c.Delete(ctx, path, AnyVersion)); err != nil {
			return err
		}
	}
	return nil
}

// findCreated returns the sorted paths of the nodes that CreateProtected created for path. Ephemeral nodes of other sessions are ignored.
func (c *Client) findCreated(ctx context.Context, path string, mode Mode) ([]string, error) {
	parent := messages.ParentPath(path)
	err := c.Sync(ctx, parent)
	if err != nil {
		return nil, err
	}
	var paths []string
	switch {
	case mode == Ephemeral || mode == EphemeralSequential:
		paths, err = c.Ephemerals(ctx, path)
	case mode.sequential():
		paths, err = c.ChildNames(ctx, parent)
		for i, name := range paths {
			paths[i] = messages.JoinPath(parent, name)
		}
	default:
		paths = []string{path}
		_, err = c.Exists(ctx, path)
	}
	if err != nil {
		return nil, ignoreNoNode(err)
	}
	digits := sequenceDigits
	mayBeLong := func(p string) bool { // it could end in a number with more than ten digits
		suffix, ok := strings.CutPrefix(p, path)
		n, err := strconv.ParseInt(suffix, 10, 64)
		return ok && err == nil && n >= 1e10
	}
	if mode.sequential() && slices.ContainsFunc(paths, mayBeLong) {
		if digits, err = c.maxSequenceDigits(ctx, parent); err != nil {
			return nil, ignoreNoNode(err)
		}
	}
	paths = slices.DeleteFunc(paths, func(p string) bool {
		suffix, ok := strings.CutPrefix(p, path)
		if !ok || !mode.sequential() {
			return p != path
		}
		_, err := strconv.ParseInt(suffix, 10, 64) // the number is negative after the parent's counter has overflowed
		return err != nil || len(strings.TrimPrefix(suffix, "-")) > digits || len(suffix) < sequenceDigits
	})
	slices.Sort(paths)
	return paths, nil
}

// maxSequenceDigits returns the width of a parent's next sequence number, which can exceed sequenceDigits with keeper.compatible.
func (c *Client) maxSequenceDigits(ctx context.Context, parent string) (int, error) {
	digits := sequenceDigits
	errFound := errors.New("stop after the first node")
	err := c.Walk(ctx, parent, WalkOptions{}, func(w *Walked) error {
		digits = max(digits, len(strconv.FormatInt(w.Creates, 10)))
		return errFound
	})
	if errors.Is(err, errFound) {
		err = nil
	}
	return digits, err
}

// sequenceDigits is the minimum width of the number that the server appends to the name of a sequential node.
const sequenceDigits = 10

// DeleteGuaranteed deletes a node of any version, and repeats the request until its outcome is known. A missing node counts as success.
// If ctx ends first, or has already ended, DeleteGuaranteed returns the context's error and continues in the background until the session
// ends.
//
// A repeated request would also delete a new node with the same path, so use DeleteGuaranteed for paths that are not reused.
func (c *Client) DeleteGuaranteed(ctx context.Context, path string) error {
	result := make(chan error)
	go func() {
		background := context.WithoutCancel(ctx)
		err := ignoreNoNode(c.repeat(background, isTemporary, func() error { return c.Delete(background, path, AnyVersion) }))
		select {
		case result <- err:
		case <-ctx.Done():
			c.logLeftover(path, err)
		}
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		err := fmt.Errorf("%w; the deletion continues in the background", ctx.Err())
		return &Error{Op: messages.OpDelete, Path: path, Err: err, outcome: OutcomeUnknown}
	}
}

// logLeftover logs the failure of a background deletion, which has no caller to return an error to.
func (c *Client) logLeftover(path string, err error) {
	if err != nil && c.Err() == nil {
		c.Logger().Warn("failed to delete a node in the background; it may remain", "path", path, "error", err)
	}
}

func ignoreNoNode(err error) error {
	if errors.Is(err, ErrNoNode) {
		return nil
	}
	return err
}

// SetOptions configures CompareAndSet.
type SetOptions struct {
	// UniqueData declares that no other writer stores the same data, for example because it contains a random ID. Finding the data in the
	// node then proves that the write was applied. Leave it false for a counter, where two writers compute the same value.
	UniqueData bool
}

// CompareAndSet sets a node's data if the node still has the version in read, the Stat from an earlier call. It applies the write at most
// once. After a connection loss it reads the node to find out what happened:
//
//   - If the node is unchanged, the write is repeated.
//   - If it has changed once and holds other data, another writer was first. The error is ErrBadVersion.
//   - If it has changed once and holds this data, the write succeeded, provided that o.UniqueData is set.
//   - Otherwise the error has OutcomeUnknown, and is not ErrBadVersion.
func (c *Client) CompareAndSet(ctx context.Context, path string, data []byte, read Stat, o SetOptions) (Stat, error) {
	if read.Version == AnyVersion {
		err := fmt.Errorf("%w: version -1 matches every version, so it cannot be compared", ErrBadArguments)
		return Stat{}, &Error{Op: messages.OpSetData, Path: path, Err: err, outcome: OutcomeNotSent}
	}
	var lost error // the first attempt whose outcome is unknown
	for attempt := 0; ; attempt++ {
		stat, err := c.Set(ctx, path, data, read.Version)
		if lost == nil && isLoss(err) && OutcomeOf(err) == OutcomeUnknown {
			lost = err
		}
		if mayBeOwnWrite := lost != nil && errors.Is(err, ErrBadVersion); !isLoss(err) && !mayBeOwnWrite {
			return stat, unknownIf(lost != nil, err)
		}
		if end := c.backOff(ctx, attempt); end != nil {
			return Stat{}, &Error{Op: messages.OpSetData, Path: path, Err: unknownIf(lost != nil, &outcomeError{end, OutcomeOf(err)})}
		}
		if lost == nil {
			continue
		}
		current, now, err := c.getAfterSync(ctx, path)
		changedOnce := now.Czxid == read.Czxid && now.Version == read.Version+1
		switch {
		case err != nil:
			return Stat{}, unknownIf(true, fmt.Errorf("%w; checking whether the write was applied failed: %w", lost, err))
		case now.Mzxid == read.Mzxid && now.Version == read.Version && RejectionOf(lost) == nil:
			continue
		case changedOnce && !bytes.Equal(current, data):
			return Stat{}, &Error{Op: messages.OpSetData, Path: path, Err: ErrBadVersion, outcome: OutcomeDone}
		case changedOnce && o.UniqueData:
			return now, nil
		}
		return Stat{}, fmt.Errorf("%w; the node's current state does not show whether the write was applied", lost)
	}
}

// getAfterSync reads a node as it is after all writes that were committed before the call.
func (c *Client) getAfterSync(ctx context.Context, path string) (data []byte, stat Stat, err error) {
	err = c.Retry(ctx, func() (err error) {
		if err = c.Sync(ctx, path); err == nil {
			data, stat, err = c.Get(ctx, path)
		}
		return err
	})
	return data, stat, err
}
