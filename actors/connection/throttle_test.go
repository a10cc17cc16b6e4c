package connection

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
)

func TestTokensLimitNewSessions(t *testing.T) {
	b := newThrottle(stage.ConnThrottle{Tokens: 5, FillCount: 2, FillTime: time.Second, FreezeTime: -1}, 0)
	admitted := func(now int64, need, asked int) (n int) {
		for range asked {
			if b.admit(need, now, 0) {
				n++
			}
		}
		return n
	}
	for _, step := range []struct {
		now               int64
		need, asked, want int
	}{
		{now: 0, need: 1, asked: 7, want: 5},
		{now: 1000, need: 1, asked: 3, want: 0}, // the bucket is refilled only after the fill time has passed
		{now: 1500, need: 1, asked: 5, want: 3},
		{now: 3000, need: 3, asked: 2, want: 1},
		{now: 1_000_000_000_000, need: 3, asked: 3, want: 1},
	} {
		if got := admitted(step.now, step.need, step.asked); got != step.want {
			t.Errorf("at %d ms %d of %d were admitted, want %d", step.now, got, step.asked, step.want)
		}
	}
}

func TestDropsFollowTheLoad(t *testing.T) {
	b := newThrottle(stage.ConnThrottle{
		Tokens: 10, FillCount: 1, FillTime: 100 * time.Millisecond,
		FreezeTime: 10 * time.Millisecond, DropIncrease: 0.25, DropDecrease: 0.5, DecreaseRatio: 0.2,
	}, 0)
	for range 10 {
		b.admit(1, 0, 0.99)
	}
	for now := range int64(5) { // no tokens left: the probability rises to 1
		b.admit(1, 11*(now+1), 0.99)
	}
	if b.drop != 1 {
		t.Errorf("the probability is %v after a long time without tokens", b.drop)
	}
	if now := int64(600); b.admit(1, now, 0.99) || b.drop != 1 {
		t.Errorf("it is %v with half of the tokens, want no change", b.drop)
	}
	if b.admit(1, 2000, 0.4) || b.drop != 0.5 {
		t.Errorf("it is %v with a full bucket", b.drop)
	}
	if !b.admit(1, 2001, 0.5) || !b.admit(1, 2020, 0) || b.drop != 0 {
		t.Errorf("it is %v in the end", b.drop)
	}
}
