package custom

import (
	"testing"
	"time"
)

func TestDurationsAcceptUnits(t *testing.T) {
	key := Key{Name: "wait", Kind: KeyMillis, Min: 1, Max: 120_000}
	for text, want := range map[string]any{
		"1500": 1500 * time.Millisecond, "250ms": 250 * time.Millisecond, "1.5s": 1500 * time.Millisecond, "1m30s": 90 * time.Second,
		"0.001d": 86400 * time.Millisecond, "10.000ms": nil,
		"5 s": 5 * time.Second, "0s": nil, "-1s": nil, "3m": nil, "1500us": nil, "1.5": nil, "1 5s": nil, "5x": nil, "": nil,
	} {
		if got, err := key.parse(text); got != want || (err == nil) != (want != nil) {
			t.Errorf("%q is parsed as %v with the error %v, want %v", text, got, err, want)
		}
	}
	if got, err := (&Key{Kind: KeyWhole}).parse("5s"); err == nil {
		t.Errorf("an integer setting accepts 5s as %v", got)
	}
}

// A stage that does not set Concurrency may use a key of that name for its own purposes.
func TestOwnConcurrencyKey(t *testing.T) {
	for declared, want := range map[int]int{0: 0, 2: 3} {
		spec := Spec{ID: "own", Concurrency: declared, Keys: []Key{{Name: "concurrency", Kind: KeyWhole, Default: "2", Min: 1, Max: 4}}}
		if active, err := spec.Configure(map[string]string{"concurrency": "3"}); err != nil || active.Concurrency != want {
			t.Errorf("with Concurrency %d: got %d, %v; want %d", declared, active.Concurrency, err, want)
		}
	}
}
