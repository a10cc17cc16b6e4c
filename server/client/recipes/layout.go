package recipes

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A marker is the text before the sequence number in a participant's name. It identifies the recipe and the client library.
type marker string

const (
	curatorLock  marker = "lock-" // also go-zookeeper, ZooKeeper's own recipe, and a Kazoo subclass that shares locks with Curator
	curatorRead  marker = "__READ__"
	curatorWrite marker = "__WRIT__"
	curatorLatch marker = "latch-"
	kazooLock    marker = "__lock__" // also a writer and an election's candidate
	kazooRead    marker = "__rlock__"

	// The shared holders of a Mutex. The markers end like an exclusive holder's, so every implementation of the mutex waits for them.
	// They start like a reader's, so servers list them as shared. The dash is for Kazoo clients that match "-lock-".
	curatorShared = curatorRead + "-" + curatorLock
	kazooShared   = kazooRead + kazooLock
)

// sequenceDigits is the minimum length of the number that a server appends to a name, including a minus sign.
const sequenceDigits = 10

// markers lists each marker before those that are its suffixes.
var markers = []marker{curatorShared, kazooShared, curatorLock, curatorRead, curatorWrite, curatorLatch, kazooLock, kazooRead}

// markerInfo describes the users of each base marker. Their implementations order only the nodes with the markers in sees correctly, and
// take the lock regardless of all others.
var markerInfo = map[marker]struct {
	user string
	sees []marker
}{
	curatorLock:  {"a mutex in Curator's layout (the default)", []marker{curatorLock}},
	curatorRead:  {"a read-write lock in Curator's layout (the default)", []marker{curatorRead, curatorWrite}},
	curatorWrite: {"a read-write lock in Curator's layout (the default)", []marker{curatorRead, curatorWrite}},
	curatorLatch: {"an election in Curator's layout (the default)", []marker{curatorLatch}},
	kazooLock:    {"a lock or election in Kazoo's layout (WithKazooLayout)", []marker{kazooLock, kazooRead}},
	kazooRead:    {"a read-write lock in Kazoo's layout (WithKazooLayout)", []marker{kazooLock, kazooRead}},
	"":           {"an unknown recipe", nil},
}

func (m marker) shared() bool { return m == curatorRead || m == kazooRead || m != m.base() }

// base returns the marker that other libraries recognize in m.
func (m marker) base() marker {
	switch m {
	case curatorShared:
		return curatorLock
	case kazooShared:
		return kazooLock
	}
	return m
}

// newName returns a unique name to which the sequence number is appended.
func (m marker) newName() string {
	if m.base() == kazooLock || m == kazooRead {
		return newHex() + string(m)
	}
	return "_c_" + newUUID() + "-" + string(m)
}

// A contender is a child that has a sequence number.
type contender struct {
	name     string
	marker   marker // empty if the name has no known marker
	sequence int64
}

// parseContender returns false if name does not end in a sequence number.
func parseContender(name string) (contender, bool) {
	stem := strings.TrimRight(name, "0123456789")
	for _, m := range markers {
		start := len(stem)
		if strings.HasSuffix(strings.TrimSuffix(stem, "-"), string(m)) {
			start = len(strings.TrimSuffix(stem, "-")) // a further dash is a minus sign
		} else if !strings.HasSuffix(stem, string(m)) {
			continue
		}
		if n, err := strconv.ParseInt(name[start:], 10, 64); err == nil && len(name)-start >= sequenceDigits {
			return contender{name, m, n}, true
		}
	}
	return contender{name: name}, len(name)-len(stem) == sequenceDigits
}

// sees reports whether the owner of c waits for nodes with marker m.
func (c contender) sees(m marker) bool {
	// The lock of go-zookeeper, whose id has no dashes, reads the number of every child or fails.
	if id, ok := strings.CutPrefix(c.name, "_c_"); ok && c.marker == curatorLock && strings.IndexByte(id, '-') == 32 {
		return true
	}
	return slices.Contains(markerInfo[c.marker.base()].sees, m.base())
}

// checkSequence rejects the numbers that a server assigns when its counter is exhausted. It then repeats the highest number, or assigns
// negative ones, which other libraries sort before the holder's. Higher numbers come only from a server that counts in 64 bits.
// The number that may repeat is rejected only for the caller's own node: the owner of any other such node gives up or comes later.
func (c contender) checkSequence(own bool) error {
	if c.sequence < 0 || own && c.sequence == math.MaxInt32 {
		return fmt.Errorf("%w (child %s): delete the path when it has no children, which resets the counter", ErrSequenceOverflow, c.name)
	}
	return nil
}

// predecessor returns the name of the nearest child that own must wait for, or "" if it is own's turn. Children without a sequence
// number, such as the paths of other locks, are ignored.
func predecessor(own contender, children []string) (string, error) {
	if !slices.Contains(children, own.name) {
		return "", ErrNodeDeleted
	}
	nearest := contender{sequence: -1}
	for _, name := range children {
		c, ok := parseContender(name)
		if !ok {
			continue
		}
		if !c.sees(own.marker) {
			return "", fmt.Errorf("%w: child %s belongs to %s, which does not wait for %s; use one recipe and layout for each path",
				ErrLayout, name, markerInfo[c.marker.base()].user, markerInfo[own.marker.base()].user)
		}
		if err := c.checkSequence(name == own.name); err != nil {
			return "", err
		}
		conflicts := name != own.name && (!own.marker.shared() || !c.marker.shared())
		if conflicts && c.sequence <= own.sequence && c.sequence > nearest.sequence {
			nearest = c
		}
	}
	return nearest.name, nil
}

// firstContender returns the name of the contender with the lowest number, or "" if there is none.
func firstContender(children []string) string {
	lowest := contender{sequence: math.MaxInt64}
	for _, name := range children {
		if c, ok := parseContender(name); ok && c.marker != "" && c.sequence >= 0 && c.sequence < lowest.sequence {
			lowest = c
		}
	}
	return lowest.name
}
