package clients

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The recipes that a node's children implement, as inferred from their names.
const (
	RecipeLock      = "lock"
	RecipeReadWrite = "read/write lock"
	RecipeElection  = "election"
	RecipeSemaphore = "semaphore"
	RecipeQueue     = "queue"    // a work queue, whose entries are persistent
	RecipeSequence  = "sequence" // ephemerals with unrecognized names, whose holder is only a guess
)

// Place is one entry of a queue.
type Place struct {
	Name      string `json:"name"`
	Sequence  int64  `json:"sequence"` // the numeric suffix of the name, which determines the order
	Session   ID     `json:"session"`  // the owner; 0x0 for a persistent node
	CreatedMs int64  `json:"created_ms"`
	Shares    bool   `json:"shares"`    // it requests a shared (read) lock
	Holds     bool   `json:"holds"`     // it holds the lock
	WaitsFor  string `json:"waits_for"` // the name of the nearest entry that blocks it; empty for a holder
	// Label is the name that the participant stored as the data of its node. Only the console sets it, if the user may read the node.
	Label string `json:"label,omitempty"`
	// Client is the owner of the session. It is null for a persistent node or a session that has just ended.
	Client *Client `json:"client"`
}

// sequenceDigits is the minimum length of the sequence number that servers append to a name.
const sequenceDigits = 10

// splitSequence splits a name into its stem and sequence number. Clients choose arbitrary stems, so only the number determines the
// order.
func splitSequence(name string) (stem string, sequence int64, ok bool) {
	at := len(name) - sequenceDigits
	if at < 0 || strings.Trim(name[at:], "0123456789") != "" {
		return name, 0, false
	}
	sequence, _ = strconv.ParseInt(name[at:], 10, 64)
	return name[:at], sequence, true
}

// splitLongSequence is splitSequence for numbers that may have more than ten digits. A stem may end in digits too, so the number is the
// longest one that is below next, the parent's next sequence number.
func splitLongSequence(name string, next int64) (stem string, sequence int64, ok bool) {
	stem, sequence, ok = splitSequence(name)
	for i := len(stem) - 1; ok && i >= 0 && name[i] >= '0' && name[i] <= '9'; i-- {
		if longer, err := strconv.ParseInt(name[i:], 10, 64); err == nil && name[i] != '0' && longer < next {
			stem, sequence = name[:i], longer
		}
	}
	return stem, sequence, ok
}

// sequenceOf returns the number of a child that may be sequential. next is the parent's next sequence number. The server has assigned
// only lower ones, so other digits, such as a timestamp, belong to the name. An exhausted counter repeats its last number or wraps.
func sequenceOf(name string, next int64) (sequence int64, ok bool) {
	_, sequence, ok = splitLongSequence(name, next)
	return sequence, ok && (sequence < next || next == math.MaxInt32 || next < 0)
}

// marks are the strings that client recipes put before the sequence number. Every lease node of a semaphore counts as held, because
// waiting clients are in a separate queue.
var marks = []struct {
	recipe string
	shares bool
	text   string
}{
	{RecipeReadWrite, true, "__READ__"},  // Curator
	{RecipeReadWrite, false, "__WRIT__"}, // Curator
	{RecipeReadWrite, true, "__rlock__"}, // Kazoo
	{RecipeReadWrite, true, "read-"},     // ZooKeeper's recipe for shared locks
	{RecipeReadWrite, false, "write-"},
	{RecipeSemaphore, true, "lease-"}, // Curator
	{RecipeElection, false, "latch-"}, // Curator
	{RecipeElection, false, "n_"},     // ZooKeeper's recipe
	{RecipeLock, false, "__lock__"},   // Kazoo, also for writing
	{RecipeLock, false, "lock-"},      // Curator, ZooKeeper's recipe, and most others
}

// writeLock matches the stems of ZooKeeper's WriteLock.
var writeLock = regexp.MustCompile(`^x-\d+-$`)

// notMark matches the stems in which a mark is only the end of another word, as in "block-" or "thread-", but not after a UUID or in
// "mylock-". ClickHouse creates an abandonable lock for each insert, and none of them waits.
var notMark = regexp.MustCompile(`(?i)(^|[^[:alnum:]]|[g-z][a-f]*)(block|clock|deadlock|unlock|abandonable_lock)-$|` +
	`[g-z][a-f]*(read-|write-|lease-|n_)$`)

// copiedEntry matches a name whose number is no timestamp. A copy of a queue keeps the names, but not the counter of their parent.
var copiedEntry = regexp.MustCompile(`(^|\D)0\d{9}$`)

// markOf returns the recipe that a stem indicates and whether the entry is shared. recipe is empty if the stem is not recognized.
func markOf(stem string) (recipe string, shares bool) {
	for _, m := range marks {
		if (strings.HasSuffix(stem, m.text) && !notMark.MatchString(stem)) || (m.text[0] == '_' && strings.Contains(stem, m.text)) {
			return m.recipe, m.shares
		}
	}
	if writeLock.MatchString(stem) {
		return RecipeLock, false
	}
	return "", false
}

// line sorts the entries, infers their recipe and marks the holders. The argument acquiring is the session that is in the process of
// acquiring a semaphore lease; that session's newest lease is not held yet.
func line(places []Place, acquiring ID) (recipe string) {
	slices.SortFunc(places, func(a, b Place) int { return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Name, b.Name)) })
	found := map[string]bool{}
	owned := false
	for i := range places {
		stem, _, _ := splitLongSequence(places[i].Name, places[i].Sequence+1)
		mark, shares := markOf(stem)
		found[mark], places[i].Shares = true, shares
		owned = owned || places[i].Session != 0
	}
	recipe = recipeOf(found, owned)
	if recipe == RecipeQueue {
		return recipe
	}
	before, exclusive := "", "" // the nearest preceding entry, and the nearest preceding exclusive one
	for i := range places {
		p := &places[i]
		p.WaitsFor = before
		if p.Shares {
			p.WaitsFor = exclusive
		} else {
			exclusive = p.Name
		}
		before = p.Name
		if recipe == RecipeSemaphore && i > 0 && i == len(places)-1 && p.Session == acquiring && acquiring != 0 {
			p.WaitsFor = places[0].Name // it waits for any lease to be released
		}
		p.Holds = p.WaitsFor == ""
	}
	return recipe
}

func recipeOf(found map[string]bool, owned bool) string {
	if found[""] && owned { // recipes differ in whether they wait for a foreign name
		return RecipeSequence
	}
	for _, recipe := range []string{RecipeReadWrite, RecipeSemaphore, RecipeElection, RecipeLock} {
		if found[recipe] {
			return recipe
		}
	}
	return RecipeQueue
}

// successors returns the entries that become holders when a session ends.
func successors(places []Place, session ID) (list []Place) {
	held := map[string]bool{}
	left := []Place{}
	for _, p := range places {
		held[p.Name] = p.Holds
		if p.Session != session {
			left = append(left, p)
		}
	}
	line(left, 0)
	for _, p := range left {
		if p.Holds && !held[p.Name] {
			list = append(list, p)
		}
	}
	return list
}
