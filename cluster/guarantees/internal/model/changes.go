package model

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// SameChanges reports whether two lists of changes are equal, apart from the orders that the protocol leaves open: that of the nodes in a
// recursive removal, and that of the identities for which the scheme auth stands.
func SameChanges(a, b []messages.TxnBody, recursive bool) bool {
	return reflect.DeepEqual(canonical(a, recursive), canonical(b, recursive))
}

func canonical(changes []messages.TxnBody, sortDeletes bool) (list []messages.TxnBody) {
	byText := func(a, b messages.ACL) int { return strings.Compare(a.String(), b.String()) }
	deletes := 0 // the length of the run of deletes at the end of the list
	for _, change := range changes {
		switch c := change.(type) {
		case *messages.CreateTxn:
			sorted := *c
			sorted.ACL, change = slices.SortedFunc(slices.Values(c.ACL), byText), &sorted
		case *messages.SetACLTxn:
			sorted := *c
			sorted.ACL, change = slices.SortedFunc(slices.Values(c.ACL), byText), &sorted
		}
		list = append(list, change)
		if change.Kind() != messages.TxnDelete || !sortDeletes {
			deletes = 0
			continue
		}
		deletes++
		slices.SortFunc(list[len(list)-deletes:], func(a, b messages.TxnBody) int {
			return strings.Compare(messages.TxnPath(a), messages.TxnPath(b))
		})
	}
	return list
}

// Describe returns changes as text.
func Describe(changes []messages.TxnBody) string {
	var texts []string
	for _, change := range changes {
		text := fmt.Sprintf("%v %s", change.Kind(), messages.TxnPath(change))
		switch c := change.(type) {
		case *messages.CreateTxn:
			text += fmt.Sprintf(" %.40q %v with owner %#x as child %d", c.Data, c.ACL, uint64(c.Owner), c.ParentCreates)
		case *messages.SetDataTxn:
			text += fmt.Sprintf(" %.40q as version %d", c.Data, c.Version)
		case *messages.SetACLTxn:
			text += fmt.Sprintf(" %v as version %d", c.ACL, c.Version)
		}
		texts = append(texts, text)
	}
	return "[" + strings.Join(texts, "; ") + "]"
}
