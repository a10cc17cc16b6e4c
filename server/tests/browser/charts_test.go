//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/server/servertest"
)

// awaitCharts waits until the page receives charts for which a JavaScript condition holds.
func (b *tab) awaitCharts(condition string) {
	b.t.Helper()
	eval[bool](b, `(window.plainFetch ??= window.fetch, window.fetch = async (address, options) => {
		const response = await plainFetch(address, options);
		if (String(address).endsWith("/api/charts")) window.charts = await response.clone().json();
		return response;
	}, true)`)
	b.await("Boolean(window.charts && " + condition + ")")
}

// TestChartsOfAServer draws real samples under the Content Security Policy.
func TestChartsOfAServer(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/help")
	eval[bool](s.tab, `(window.violations = 0, addEventListener("securitypolicyviolation", () => violations++), true)`)
	s.click("Overview")
	s.see("The server started, release")
	s.awaitCharts("charts.members[0]?.series.connections")
	s.await(`/^\d+$/.test(document.querySelector('.chart[aria-label="Connections"] .chart-legend b').innerText)`)
	s.await(`document.querySelectorAll(".chart canvas").length === 13`)
	if n := eval[int](s.tab, "violations"); n != 0 {
		t.Errorf("the page violated the Content Security Policy %d times", n)
	}
}

// fixedHour replaces the charts with an hour in which server 1 has as many writes as the number of the step, and server 2 is down during
// the second half. The page receives one more step if window.extra is 1.
const fixedHour = `(window.extra = 0, window.fetch = (plain => (address, options) => {
	if (!String(address).endsWith("/api/charts")) return plain(address, options);
	const start = 1.7e12, steps = 360 + extra, line = f => Array.from({length: steps}, (_, i) => f(i));
	return Promise.resolve(Response.json({
		now_ms: start + (steps - 1) * 1e4, start_ms: start, step_ms: 1e4, steps,
		members: [
			{id: 1, series: {writes_per_second: line(i => i), write_p50_ms: line(() => 0.5), write_p99_ms: line(() => 12)}},
			{id: 2, series: {writes_per_second: line(i => i < 180 ? 7 : null)}},
		],
		events: [{at_ms: start + 1e6, kind: "election", member: 0, text: "server <b>1</b> became the leader"}],
	}));
})(window.fetch), true)`

func TestChartsShowValuesAtTheCursor(t *testing.T) {
	s := open(t, servertest.Options{})
	legend := func(chart, want string) {
		t.Helper()
		values := fmt.Sprintf(`[...document.querySelectorAll('.chart[aria-label=%q] .chart-legend b')]`, chart)
		s.await(fmt.Sprintf(`%s.slice(-2).map(e => e.innerText).join() === %q`, values, want))
	}
	s.visit("/console/help")
	eval[bool](s.tab, fixedHour)
	s.click("Overview")
	legend("Writes", "359,–")
	s.see("Server <b>1</b> became the leader.")
	s.await(`(e => e && (e.click(), true))(document.querySelector(".chart-events li button"))`)
	legend("Writes", "100,7")
	s.await(`document.querySelector(".plot .u-over")?.clientWidth > 0`)
	eval[bool](s.tab, `(e => e.dispatchEvent(new PointerEvent("pointerdown", {
		bubbles: true, pointerType: "touch", clientX: e.getBoundingClientRect().right + 5,
	})))(document.querySelector(".plot .u-over"))`)
	legend("Writes", "359,–")
	eval[bool](s.tab, `(window.canvas = document.querySelector(".plot canvas"), document.querySelector(".plot").focus(), true)`)
	s.keys(kb.ArrowLeft)
	legend("Writes", "358,–")

	eval[int](s.tab, "window.extra = 1")
	s.await(`document.querySelector(".plot").ariaLabel.includes("to 360")`)
	legend("Writes", "358,–")
	if !eval[bool](s.tab, "canvas.isConnected") {
		t.Error("a refresh replaced the chart")
	}
	s.keys(kb.Escape)
	legend("Writes", "360,–")

	legend("Write latency", "12,–")
	s.click("p50")
	legend("Write latency", "0.5,–")
	s.click("5 min")
	s.see("No events in this range.")
	s.await(`location.search === "?percentile=p50&range=5"`)
	do(s.tab, "use a phone's width", chromedp.EmulateViewport(390, 700))
	s.await(`document.documentElement.scrollWidth <= 390`)
}

func TestCloseEventsShareOneLabel(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/help")
	eval[bool](s.tab, `(import(new URL("overview/series.js", document.querySelector("script[type=module]").src)).then(({marksOf}) => {
		const events = [[0, "start"], [1, "election"], [5, "backup"], [23, "loss"], [24, "stop"], [60, "backup"], [61, "backup"]];
		window.marks = marksOf(events.map(([at_ms, kind]) => ({at_ms, kind})), event => event.at_ms, 24);
	}), true)`)
	s.await(`window.marks?.map(({x, text}) => x + text).join() === "0loss+,24stop,60backup+"`)
}
