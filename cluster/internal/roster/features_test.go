package roster

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestFeaturesMergeInAnyOrder(t *testing.T) {
	const earlier = messages.FeatureSeen
	const capable = earlier | messages.FeatureKeeperRelease | messages.FeatureKeeperEnabled
	base := Features{}.Write(3, capable, 1).Write(1, capable, 1)
	for name, c := range map[string]struct {
		a, b Features
		want messages.Features
	}{
		"a later write":    {base, base.Write(3, earlier, 1), earlier},
		"a later epoch":    {base.Write(3, earlier, 1).Write(3, earlier, 1), base.Write(3, capable, 2), capable},
		"the same version": {base.Write(3, earlier, 2), base.Write(3, capable, 2), earlier},
		"an empty list":    {nil, base, capable},
	} {
		ab, ba := c.a.Merge(c.b), c.b.Merge(c.a)
		if !slices.Equal(ab, ba) || ab.Of(3) != c.want || ab.Of(1) != capable || ab.Of(2) != 0 {
			t.Errorf("%s: merged to %v and to %v, want features %d for server 3", name, ab, ba, c.want)
		}
	}
	if base.Of(3) != capable {
		t.Errorf("the original list was modified: %v", base)
	}
}
