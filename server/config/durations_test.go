package config

import (
	"testing"
	"time"
)

func TestOwnDurationsAcceptUnits(t *testing.T) {
	for _, key := range keyTable {
		if !key.own || key.bind == nil {
			continue
		}
		var c Config
		field, ok := key.bind(&c).(*time.Duration)
		if !ok {
			continue
		}
		if err := key.set(&c, "7d"); err != nil || *field != 7*24*time.Hour {
			t.Errorf("%s=7d: got %v, %v", key.name, *field, err)
		}
		for _, text := range []string{"-1s", "6M", "10.000", "30000d"} {
			if key.set(&c, text) == nil {
				t.Errorf("%s=%s is accepted as %v", key.name, text, *field)
			}
		}
	}
}
