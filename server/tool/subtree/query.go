package subtree

import (
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// QueryWords holds the criteria as the user entered them. Empty fields are ignored.
type QueryWords struct {
	Name  string // a substring of the node's name, or a path.Match pattern for the whole name
	Value string // a substring of the value
	Owner string // the session of an ephemeral, such as 0x1000a2b3c4d0001
	Least string // Least and Most bound the size of the value; see ParseSize
	Most  string
	Newer string // the value was written within this age; see ParseAge
	Older string // the value is older than this age
}

// QueryError reports an invalid field of QueryWords.
type QueryError struct {
	Field string // the field name, in lower case
	Err   error  // describes the invalid value and what is allowed
}

func (e *QueryError) Error() string { return e.Field + ": " + e.Err.Error() }
func (e *QueryError) Unwrap() error { return e.Err }

// Find converts the criteria to a client.Find. Ages are relative to now. Any error is a *QueryError.
func (w QueryWords) Find(now time.Time) (client.Find, error) {
	f := client.Find{Name: w.Name, Value: []byte(w.Value)}
	if _, err := path.Match(w.Name, ""); err != nil {
		return f, &QueryError{"name", fmt.Errorf(
			`the pattern %q has an unclosed bracket or ends with \: use *, ? and [a-z] as wildcards, and \ to escape them`, w.Name)}
	}
	var minBytes, maxBytes int
	for _, one := range []struct {
		field, text string
		read        func(string) error
	}{
		{"owner", w.Owner, func(text string) (err error) { f.Owner, err = ParseSession(text); return err }},
		{"least", w.Least, func(text string) (err error) { minBytes, err = ParseSize(text); return err }},
		{"most", w.Most, func(text string) (err error) { maxBytes, err = ParseSize(text); return err }},
		{"newer", w.Newer, func(text string) (err error) { f.ChangedAfter, err = before(now, text); return err }},
		{"older", w.Older, func(text string) (err error) { f.ChangedBefore, err = before(now, text); return err }},
	} {
		if one.text == "" {
			continue
		}
		if err := one.read(strings.TrimSpace(one.text)); err != nil {
			return f, &QueryError{one.field, err}
		}
	}
	if w.Most != "" && maxBytes < minBytes {
		return f, &QueryError{"most", fmt.Errorf("%s is less than the minimum size, %s", w.Most, w.Least)}
	}
	if f.LeastBytes, f.MostBytes = minBytes, maxBytes; w.Most != "" && maxBytes == 0 {
		f.MostBytes = -1
	}
	return f, nil
}

// ParseSession parses a hexadecimal session id, with or without 0x.
func ParseSession(text string) (messages.SessionID, error) {
	id, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(text), "0x"), 16, 64)
	if err != nil || id == 0 {
		return 0, fmt.Errorf("invalid session id %q: use a hexadecimal number, such as 0x1000a2b3c4d0001", text)
	}
	return messages.SessionID(id), nil
}

const maxSize = 2e9 // larger than any value can be

// ParseSize parses a number of bytes, such as 200, 200k, 1.5 MB or 977 KiB.
func ParseSize(s string) (int, error) {
	n, err := text.ParseSize(s, math.Round) // a printed size such as 9.8 KiB is not a whole number of bytes
	if err != nil || n > maxSize {
		return 0, fmt.Errorf("invalid size %q: use 0 to 2G, in bytes or with the suffix k, M or G (powers of 1000) or KiB, MiB or GiB "+
			"(powers of 1024)", s)
	}
	return int(n), nil
}

// ParseAge parses a duration, such as 90s, 15m, 6h or 30d.
func ParseAge(text string) (time.Duration, error) {
	d, err := notation.Duration(text)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("invalid age %q: use a number with the suffix s, m, h or d (seconds, minutes, hours, days), such as 15m", text)
	}
	return d, nil
}

// before returns the time that is age before now, in Unix milliseconds.
func before(now time.Time, age string) (int64, error) {
	d, err := ParseAge(age)
	return now.Add(-d).UnixMilli(), err
}
