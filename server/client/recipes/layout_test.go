package recipes

import (
	"errors"
	"testing"
)

func TestPredecessor(t *testing.T) {
	const (
		curator = "_c_0f8fad5b-d9cb-469f-a165-70867728950e-"
		other   = "_c_ff8fad5b-d9cb-469f-a165-70867728950e-"
		kazoo   = "0f8fad5bd9cb469fa16570867728950e"
		gozk    = "_c_" + kazoo + "-lock-"
		mutex   = curator + "lock-0000000005"
		reader  = curator + "__READ__0000000005"
		writer  = curator + "__WRIT__0000000005"
		shared  = curator + "__READ__-lock-0000000005"
		pyShare = kazoo + "__rlock____lock__0000000005"
		latch   = curator + "latch-0000000005"
		pyLock  = kazoo + "__lock__0000000005"
		pyRead  = kazoo + "__rlock__0000000005"
	)
	for name, c := range map[string]struct {
		own    string
		others []string
		want   int // the index in others, or -1 for none
		err    error
	}{
		"alone":                         {mutex, nil, -1, nil},
		"the number orders, not the id": {mutex, []string{other + "lock-0000000001", other + "lock-0000000003", "_c_0-lock-0000000006"}, 1, nil},
		"go-zookeeper":                  {mutex, []string{gozk + "0000000004"}, 0, nil},
		"Kazoo's subclass":              {mutex, []string{kazoo + "-lock-0000000004"}, 0, nil},
		"ZooKeeper's recipe":            {mutex, []string{"lock-0000000004"}, 0, nil},
		"the same number":               {mutex, []string{other + "lock-0000000005"}, 0, nil},
		"children without a number":     {mutex, []string{"config", "0", "-", "lock-", "lock-1", "a-__lock__"}, -1, nil},
		"an unknown recipe":             {mutex, []string{"n_0000000001"}, -1, ErrLayout},
		"an earlier Kazoo lock":         {mutex, []string{kazoo + "__lock__0000000001"}, -1, ErrLayout},
		"a later Kazoo lock":            {mutex, []string{kazoo + "__lock__0000000009"}, -1, ErrLayout},
		"a mutex meets a writer":        {mutex, []string{other + "__WRIT__0000000001"}, -1, ErrLayout},
		"a latch meets a selector":      {latch, []string{other + "lock-0000000001"}, -1, ErrLayout},
		"Kazoo meets Curator":           {pyLock, []string{other + "lock-0000000001"}, -1, ErrLayout},
		"Kazoo meets go-zookeeper":      {pyLock, []string{gozk + "0000000001"}, 0, nil},
		"Kazoo's writer and reader":     {pyLock, []string{kazoo + "__rlock__0000000001"}, 0, nil},
		"Kazoo's readers":               {pyRead, []string{kazoo + "__rlock__0000000001", kazoo + "__lock__0000000006"}, -1, nil},
		"a reader skips readers":        {reader, []string{other + "__WRIT__0000000002", other + "__READ__0000000003"}, 0, nil},
		"a writer waits for a reader":   {writer, []string{other + "__WRIT__0000000002", other + "__READ__0000000003"}, 1, nil},
		"shared skips shared":           {shared, []string{other + "lock-0000000002", other + "__READ__-lock-0000000003"}, 0, nil},
		"shared meets go-zookeeper":     {shared, []string{gozk + "0000000004"}, 0, nil},
		"shared meets a writer":         {shared, []string{other + "__WRIT__0000000001"}, -1, ErrLayout},
		"a reader meets shared":         {reader, []string{other + "__READ__-lock-0000000001"}, -1, ErrLayout},
		"shared in two layouts":         {shared, []string{pyShare}, -1, ErrLayout},
		"shared skips Kazoo's reader":   {pyShare, []string{kazoo + "__lock__0000000001", kazoo + "__rlock__0000000002"}, 0, nil},
		"a negative shared number":      {shared, []string{other + "__READ__-lock--2147483648"}, -1, ErrSequenceOverflow},
		"the lowest negative number":    {mutex, []string{other + "lock--2147483648"}, -1, ErrSequenceOverflow},
		"a padded negative number":      {pyLock, []string{kazoo + "__lock__-000000001"}, -1, ErrSequenceOverflow},
		"an own negative number":        {curator + "lock--2147483648", nil, -1, ErrSequenceOverflow},
		"the number that repeats":       {curator + "lock-2147483647", nil, -1, ErrSequenceOverflow},
		"the last usable number":        {curator + "lock-2147483646", []string{other + "lock-2147483645"}, 0, nil},
	} {
		own, _ := parseContender(c.own)
		want := ""
		if c.want >= 0 {
			want = c.others[c.want]
		}
		if got, err := predecessor(own, append(c.others, c.own)); got != want || !errors.Is(err, c.err) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, got, err, want, c.err)
		}
		if _, err := predecessor(own, c.others); !errors.Is(err, ErrNodeDeleted) {
			t.Errorf("%s: without the own node, got %v", name, err)
		}
	}
}
