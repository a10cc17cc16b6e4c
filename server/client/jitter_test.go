package client_test

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"
)

// jitterSeeds is the number of seeded sources that forEachJitter uses in addition to the two extremes.
const jitterSeeds = 3

// jitter returns a duration in [0, n). It determines a client's random delays.
type jitter = func(n time.Duration) time.Duration

// forEachJitter runs a subtest with the shortest delays, one with the longest, and one for each seed. The name of a subtest determines its
// delays, so that a failure can be reproduced.
func forEachJitter(t *testing.T, test func(t *testing.T, j jitter)) {
	t.Helper()
	t.Run("shortest", func(t *testing.T) { test(t, func(time.Duration) time.Duration { return 0 }) })
	t.Run("longest", func(t *testing.T) { test(t, func(n time.Duration) time.Duration { return n - 1 }) })
	for seed := range uint64(jitterSeeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, seededJitter(seed)) })
	}
}

func seededJitter(seed uint64) jitter {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, 0))
	return func(n time.Duration) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return time.Duration(random.Int64N(int64(n)))
	}
}
