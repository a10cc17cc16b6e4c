package subtree

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestSize(t *testing.T) {
	for text, want := range map[string]int{
		"200": 200, "1k": 1000, "1.5 MB": 1_500_000, "512 B": 512, "9.8 KiB": 10035, "977KiB": 977 << 10, "1.0 mib": 1 << 20, "1.5 GiB": 3 << 29,
	} {
		if got, err := ParseSize(text); got != want || err != nil {
			t.Errorf("Size(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"KiB", "1 iB", "-0.0001 KiB", "2 GiB", "NaN KiB", "100.000"} {
		if got, err := ParseSize(text); err == nil {
			t.Errorf("Size(%q) = %d, want an error", text, got)
		}
	}
}

func TestFind(t *testing.T) {
	now := time.UnixMilli(100 * 24 * 3600 * 1000)
	f, err := QueryWords{Name: "a[b-d]*", Value: "x", Owner: "0x1F", Least: "1.5 kB", Most: "2M", Newer: "30d", Older: "90m"}.Find(now)
	if err != nil || f.Owner != 0x1f || f.LeastBytes != 1500 || f.MostBytes != 2_000_000 ||
		f.ChangedAfter != 70*24*3600*1000 || f.ChangedBefore != now.UnixMilli()-90*60*1000 {
		t.Errorf("%+v, %v", f, err)
	}
	for _, c := range []struct {
		words QueryWords
		want  string // the field and a substring of the error
	}{
		{QueryWords{Name: "a[b"}, "name: unclosed bracket"},
		{QueryWords{Owner: "ann"}, "owner: hexadecimal"},
		{QueryWords{Owner: "0x0"}, "owner: hexadecimal"},
		{QueryWords{Least: "big"}, "least: 0 to 2G"},
		{QueryWords{Most: "-1"}, "most: 0 to 2G"},
		{QueryWords{Most: "3G"}, "most: 0 to 2G"},
		{QueryWords{Least: "1.5"}, "least: 0 to 2G"},
		{QueryWords{Least: "10", Most: "9"}, "most: less than"},
		{QueryWords{Newer: "d"}, "newer: as 15m"},
		{QueryWords{Older: "-5m"}, "older: as 15m"},
		{QueryWords{Older: "5"}, "older: as 15m"},
	} {
		_, err := c.words.Find(now)
		var at *QueryError
		field, part, _ := strings.Cut(c.want, ": ")
		if !errors.As(err, &at) || at.Field != field || !strings.Contains(err.Error(), part) {
			t.Errorf("%+v: %v, want %s", c.words, err, c.want)
		}
	}
}
