package prefer

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

func TestObstacles(t *testing.T) {
	for _, c := range []struct {
		fitness Fitness
		want    string
	}{
		{Fitness{FreeBytes: minFreeBytes}, ""},
		{Fitness{FreeBytes: minFreeBytes, Unlinked: []int{5}}, ""}, // that voter does not serve now either
		{Fitness{FreeBytes: minFreeBytes, Unlinked: []int{2, 5}}, "it has no election link to server 2"},
		{Fitness{FreeBytes: minFreeBytes - 1}, "the disk of its log has less than " + text.FormatSize(minFreeBytes) + " left"},
	} {
		if got := c.fitness.obstacle([]messages.ServerID{1, 2}); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.fitness, got, c.want)
		}
	}
}
