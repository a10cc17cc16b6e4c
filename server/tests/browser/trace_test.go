//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
)

// TestTraceShowsAWaterfall checks that the page filters requests, keeps their text as text, and draws a slow disk as a long bar.
func TestTraceShowsAWaterfall(t *testing.T) {
	s := open(t, servertest.Options{Voters: 2, Faults: true})
	c := s.Follower().Connect()
	s.visit("/console/trace?path=relative")
	s.click("Start")
	s.see(`invalid path "relative"`)
	s.visit("/console/trace")
	s.fill("Path", "/<i>traced")
	s.click("Start")
	s.see("Tracing all members")
	s.Leader().Disk().Slow(100 * time.Millisecond)
	s.create(c, "/other", "", "/<i>traced", "secret value")
	s.see("/<i>traced")
	s.click("Stop")
	s.click("create")
	s.see("learner handler for")
	s.await(`[...document.querySelectorAll(".trace-waterfall tr")].some(row => row.innerText.includes("fsync") &&
		row.querySelector(".working").getBoundingClientRect().width > 0)`)
	s.await(`!/secret value|\/other/.test(document.body.innerText) && !document.querySelector("main i")`)
}

func TestSelectedTraceIsScrolledIntoView(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.visit("/console/trace?path=/n")
	s.click("Start")
	s.see("Tracing all members")
	s.create(c, "/n", "")
	for range 60 {
		s.set(c, "/n", "")
	}
	s.create(c, "/n/last", "")
	s.see("/n/last")
	s.click("Stop")
	s.await(`(e => (e.scrollIntoView(), e.click(), true))([...document.querySelectorAll(".trace-requests button")].at(-1))`)
	s.await(`(box => box?.top > -1 && box.top < innerHeight)(document.querySelector(".trace-waterfall")?.getBoundingClientRect())`)
}
