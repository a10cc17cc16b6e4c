package recipes

import (
	"context"
	"math/rand/v2"
	"time"
)

// maxBackoff limits the delay after a conflict with other clients.
const maxBackoff = time.Second

// backOff waits after a number of consecutive conflicts, of which the last attempt has taken roundTrip. Only one client can succeed per
// round trip, so the random delay must be able to grow to a round trip for each competitor.
func backOff(ctx context.Context, losses int, roundTrip time.Duration) error {
	limit := backoffLimit(losses, roundTrip)
	if limit <= 0 {
		return nil
	}
	return sleepFor(ctx, rand.N(limit))
}

func backoffLimit(losses int, roundTrip time.Duration) time.Duration {
	// Every other attempt follows a conflict directly. It then starts level with the winner's next one, so a busy client starves no other.
	if losses%2 == 1 {
		return 0
	}
	return min(min(roundTrip, maxBackoff)<<min(losses, 20), maxBackoff)
}
