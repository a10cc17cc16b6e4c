package status

import (
	"context"
	"encoding/json"
	"io"
	"math"

	"github.com/troupekeeper/troupe/server/members"
)

// Course is the load history of the last few minutes. Each list has one value per period of EverySeconds, oldest first. A server that
// started recently has fewer values.
type Course struct {
	EverySeconds int       `json:"every_seconds"`
	Reads        []float64 `json:"reads_per_second"`
	Writes       []float64 `json:"writes_per_second"`
	ReadP99Ms    []float64 `json:"read_p99_ms"` // 0 if there were no requests; the same for WriteP99Ms
	WriteP99Ms   []float64 `json:"write_p99_ms"`
}

// courseKept is the number of periods in a Course, which covers ten minutes.
const courseKept = 60

// callCourse is the name of the call that returns a member's Course.
const callCourse = "load-course"

func newCourse() Course {
	return Course{
		EverySeconds: int(loadInterval.Seconds()), Reads: []float64{}, Writes: []float64{}, ReadP99Ms: []float64{}, WriteP99Ms: []float64{},
	}
}

// lists returns the series of a Course in a fixed order.
func (c *Course) lists() [4]*[]float64 {
	return [4]*[]float64{&c.Reads, &c.Writes, &c.ReadP99Ms, &c.WriteP99Ms}
}

// add appends the load of the period that has just ended.
func (c *Course) add(l Load) {
	p99 := func(r Rate) float64 {
		if r.P99Millis == nil {
			return 0
		}
		return *r.P99Millis
	}
	for i, value := range [4]float64{l.Reads.PerSecond, l.Writes.PerSecond, p99(l.Reads), p99(l.Writes)} {
		list := c.lists()[i]
		if len(*list) == courseKept {
			*list = (*list)[:copy(*list, (*list)[1:])]
		}
		*list = append(*list, math.Round(value*100)/100)
	}
}

// clone returns a deep copy.
func (c *Course) clone() Course {
	all := newCourse()
	all.join(c)
	return all
}

// join merges another server's history, aligned at the newest value. Rates are summed, and latencies take the maximum.
func (c *Course) join(other *Course) {
	for i, from := range other.lists() {
		to := c.lists()[i]
		if more := len(*from) - len(*to); more > 0 {
			*to = append(make([]float64, more), *to...)
		}
		ahead := len(*to) - len(*from)
		for n, value := range *from {
			at := &(*to)[ahead+n]
			if i < 2 {
				*at += value
			} else {
				*at = max(*at, value)
			}
		}
	}
}

func (c *Collector) registerCourseCall() {
	c.env.Members.Handle(callCourse, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		c.mu.Lock()
		own := c.course.clone()
		c.mu.Unlock()
		return json.NewEncoder(answer).Encode(own)
	})
}

// Course returns the combined load history of all members that respond.
func (c *Collector) Course(ctx context.Context) *Course {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	all := newCourse()
	for _, answer := range members.AskAll[*Course](ctx, c.env.Members, callCourse, nil) {
		if answer.Err == nil && answer.Value != nil && answer.Value.EverySeconds == all.EverySeconds {
			all.join(answer.Value)
		}
	}
	return &all
}
