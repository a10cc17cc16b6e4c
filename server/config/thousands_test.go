package config

import (
	"slices"
	"strings"
	"testing"
)

func TestPointThatMaySeparateThousands(t *testing.T) {
	for line, want := range map[string]bool{
		"maxTreeMemory=2.048MB": true, "maxTreeMemory=2.048 GiB": true, "maxTreeMemory=2.5GiB": false, "maxTreeMemory=0.125GiB": false,
		"ssl.keyStore.password=1.234": false,
	} {
		_, warnings, err := loadText("dataDir=/data\nclientPort=2181\n"+line+"\n", nil, nil, nil)
		got := slices.ContainsFunc(warnings, func(w Warning) bool { return strings.Contains(w.Text, "thousands") })
		if got != want || err != nil {
			t.Errorf("%s: %v, %v", line, warnings, err)
		}
	}
}
