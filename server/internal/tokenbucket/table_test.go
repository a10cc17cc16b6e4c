package tokenbucket

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestLimitsWithEachLineEnd(t *testing.T) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		limits, err := ParseTable("# comment"+end+"a=1"+end+"b=2"+end+"*=3"+end, nil)
		if err != nil || len(limits) != 3 {
			t.Errorf("%q: got %v and the error %v, want two limits and a default", end, limits, err)
		}
	}
}

func TestInvalidLineKeepsThePreviousLimits(t *testing.T) {
	for _, name := range []string{"a", "*", "digest:ann", "digest:ann:aGFzaA=="} {
		previous := map[string]Limit{name: {1, 1}, "changed": {1, 1}, "removed": {1, 1}}
		for _, mistake := range []string{"=20/s", " = -1", "=", "=NaN", "=1,000,000", "=1e10", "=5 # five"} {
			limits, err := ParseTable("changed=2\n"+name+mistake+"\nchanged=x\nnew=3", previous)
			want := map[string]Limit{name: {1, 1}, "changed": {2, 2}, "removed": {1, 1}, "new": {3, 3}}
			if !failsInLine(err, 2) || !maps.Equal(limits, want) {
				t.Errorf("%q: got %v and the error %v", name+mistake, limits, err)
			}
		}
	}
}

func TestInvalidLineWithoutAKnownNameKeepsAllPreviousLimits(t *testing.T) {
	previous := map[string]Limit{"red": {1, 1}, "blue": {1, 1}, "changed": {1, 1}}
	for _, line := range []string{
		"red", "red 20", "red: 20", "red5", "red=x=y", "- red: 5", `{"red": 5, "blue": 6}`, "red: 5, blue: 6", "red=5;blue=6;",
		"red=5 blue=5", "red=5,blue=5", "red = 5; blue = 5", "red=5,10, blue=5", "red=0.5\t*=5", "red=5 a=5,9 b=5",
		`red=5\nblue=5`, "teamA=5 teamB=5", "RED=5 BLUE=5", "red=5|blue=5", "red=5 blue: 6", "red: 6 blue=5", "=5",
	} {
		limits, err := ParseTable("changed=2\n"+line, previous)
		if want := (map[string]Limit{"red": {1, 1}, "blue": {1, 1}, "changed": {2, 2}}); !failsInLine(err, 2) || !maps.Equal(limits, want) {
			t.Errorf("%q: got %v and the error %v", line, limits, err)
		}
	}
}

func TestNamesWithAnEqualsSign(t *testing.T) {
	for _, name := range []string{"CN=1 north", "x509:CN=7,OU=a", "x509:OU=1 north", "cn=7,ou=a", "digest:ann:aGFzaA=="} {
		if limits, err := ParseTable(name+"=5", nil); err != nil || limits[name] != (Limit{5, 5}) {
			t.Errorf("%q: got %v and the error %v", name, limits, err)
		}
	}
}

// The stage holds requests while it parses, so the cost must not be the product of the names and the lines.
func TestInvalidTableIsParsedInOnePass(t *testing.T) {
	previous := map[string]Limit{}
	var text strings.Builder
	for i := range 500 {
		previous[fmt.Sprint("tenant", i)] = Limit{1, 1}
		fmt.Fprintf(&text, "\"tenant%d\": 100\n", i)
	}
	allocations := testing.AllocsPerRun(1, func() {
		if limits, _ := ParseTable(text.String(), previous); !maps.Equal(limits, previous) {
			t.Errorf("%d of %d limits remain", len(limits), len(previous))
		}
	})
	if allocations > 10*500 {
		t.Errorf("%v allocations for 500 lines", allocations)
	}
}

func TestThousandsSeparators(t *testing.T) {
	for _, numbers := range []string{
		"10000", "10_000", "10,50", "100, 200", "100,5000", "10, 000", "5, 500", "0,100", "0.125", "1.5", "1000,2000", "5,1000", "10.0000",
	} {
		if _, err := ParseTable("a="+numbers, nil); err != nil {
			t.Errorf("%q: %v", numbers, err)
		}
	}
	previous := map[string]Limit{"a": {5000, 5000}}
	for _, numbers := range []string{
		"10,000", "1,000", "250,000", "2,500", "12,250", "20,500", "50,500", "100,200", "1,000.5", "10.000", "1.500", "10,1.000", " 10,000 ",
	} {
		if limits, err := ParseTable("a="+numbers, previous); !failsInLine(err, 1) || !maps.Equal(limits, previous) {
			t.Errorf("%q: got %v, %v", numbers, limits, err)
		}
	}
	if limits, err := ParseTable("a=5,100", nil); err == nil || limits["a"] != (Limit{5, 100}) {
		t.Errorf("a restart with a stored ambiguous line gives %v, %v", limits, err)
	}
}

func failsInLine(err error, n int) bool {
	return err != nil && strings.HasPrefix(err.Error(), fmt.Sprintf("line %d ", n))
}
