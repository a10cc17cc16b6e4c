package cluster

import (
	"testing"
	"time"
)

func TestLearnersDialWithTheConfiguredTimeout(t *testing.T) {
	m := member{Options: Options{ElectionDial: 3 * time.Second}}
	if got := m.environment().DialTimeout; got != 3*time.Second {
		t.Errorf("the learner's dial timeout is %v, want the 3s of cnxTimeout", got)
	}
}
