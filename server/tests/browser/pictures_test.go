//go:build browser

package browser

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// picturesFlag regenerates the manual's screenshots of the console, which takes a few minutes:
//
//	make pictures
var picturesFlag = flag.Bool("pictures", false, "regenerate the manual's screenshots of the console")

const manualDir = "../../../cmd/troupe/manual/"

// TestPictures takes screenshots of an ensemble with a realistic workload.
func TestPictures(t *testing.T) {
	if !*picturesFlag {
		t.Skip("pass -pictures to regenerate the manual's screenshots")
	}
	gate := newSlowGate()
	s := open(t, servertest.Options{
		Voters: 3, Stages: []custom.Spec{stageCalling("schema-check", custom.BeforePrep, gate.pass)},
		Change: func(_ *servertest.Member, o *server.Options) {
			o.FS.(*disk.MemFS).Capacity, o.RecentLog = 200e9, func() []byte { return nil }
			o.Config.Data.Dir, o.Config.Data.LogDir = "/var/lib/troupe", "/var/lib/troupe"
		},
		Keys: map[string]string{"console.write": "true", "console.name": "orders-prod", "tickTime": "2000"},
	})
	c := s.connect()
	s.create(c, "/billing", "", "/orders", "", "/search", "", "/orders/config", "", "/orders/config/limits", limits,
		"/orders/config/pricing", `{"currency":"EUR","rounding":"half-even"}`,
		"/orders/config/features", `{"gift-cards":true,"split-shipments":false}`, "/orders/config/zones", "",
		"/orders/locks", "", "/orders/locks/settlement", "", "/orders/leader", "", "/orders/services", "")
	for _, zone := range []string{"eu-central", "eu-north", "us-east", "us-west"} {
		s.create(c, "/orders/config/zones/"+zone, `{"host":"db-`+zone+`.internal","port":5432}`)
	}
	for i := range 5 {
		worker := s.Members[i%3].Connect()
		if err := worker.AddAuth(t.Context(), "digest", fmt.Appendf(nil, "orders-%d:secret", i+1)); err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"/orders/locks/settlement/lock-", "/orders/leader/member-", "/orders/services/checkout-"} {
			if i > 2 && path == "/orders/leader/member-" {
				continue
			}
			if _, err := worker.Create(t.Context(), path, fmt.Appendf(nil, "orders-%d", i+1), client.EphemeralSequential); err != nil {
				t.Fatal(err)
			}
		}
		if _, _, err := worker.GetW(t.Context(), "/orders/config/limits"); err != nil {
			t.Fatal(err)
		}
		s.work(worker, i)
	}
	do(s.tab, "set the size", chromedp.EmulateViewport(1280, 720))
	s.visit("/")
	s.click("Read-only")
	s.click("Enable writes to orders-prod")

	s.visit("/console/locks?path=/orders/locks/settlement")
	s.see("waiting for #4")
	s.picture("locks")

	s.visit("/console/nodes?path=/orders/config/limits")
	s.click("Edit")
	s.fill("New value", newLimits)
	s.await(`[...document.querySelectorAll("ins")].some(e => e.innerText.includes("us-west")) && !document.querySelector(".node .notice")`)
	s.picture("edit")

	s.visit("/console/nodes?path=/orders&in=/orders&value=internal")
	s.see("4 found")
	s.picture("search")

	s.visit("/console/clients")
	s.see("127.0.0.1")
	s.picture("clients")

	s.visit("/console/clients?group=path")
	s.see("/orders/config")
	s.picture("subtrees")

	s.tracePicture()
	s.monitoringPictures(gate)
}

// tracePicture takes the screenshot of a write on a follower.
func (s *site) tracePicture() {
	c := s.Follower().Connect()
	s.visit("/console/trace?path=/billing")
	s.click("Start")
	s.see("Tracing all members")
	s.create(c, "/billing/rates", "")
	s.see("/billing/rates")
	s.click("Stop")
	s.click("create")
	s.see("learner handler for")
	eval[bool](s.tab, `document.querySelector(".trace-requests").hidden = true`) // the waterfall is enough for a picture
	s.picture("trace")
}

// monitoringPictures takes the screenshots that need a history. The gate slows a stage down for the last one.
func (s *site) monitoringPictures(gate *slowGate) {
	s.visit("/")
	s.see("3 of 3 voters are in sync")
	for steps := range 24 { // the charts fill for four minutes
		s.awaitCharts(fmt.Sprintf("charts.steps > %d", steps))
	}
	s.picture("overview")

	s.visit("/console/member?id=1")
	s.see("/orders/")
	s.see("Events")
	s.picture("member")

	gate.engaged.Store(true)
	s.visit(fmt.Sprintf("/console/pipeline?member=%d", s.Leader().ID))
	s.seeIn(".pipeline-diagnosis", "schema-check")
	eval[bool](s.tab, `document.querySelector(".supervision").hidden = true`) // the graph is enough for a picture
	s.picture("pipeline")
}

const (
	limits    = `{"requests":{"perSecond":400,"burst":800},"timeoutMs":2500,"regions":["eu-central","eu-north","us-east"]}`
	newLimits = `{
  "requests": {
    "perSecond": 650,
    "burst": 800
  },
  "timeoutMs": 2500,
  "regions": ["eu-central", "eu-north", "us-east", "us-west"]
}`
)

// work reads and writes like an application until the test ends.
func (s *site) work(c *client.Client, worker int) {
	ctx, stop := context.WithCancel(s.t.Context())
	var done sync.WaitGroup
	s.t.Cleanup(func() { stop(); done.Wait() })
	done.Go(func() {
		path := fmt.Sprintf("/orders/services/state-%d", worker)
		_, _ = c.Create(ctx, path, nil, client.Ephemeral)
		tick := time.NewTicker(time.Duration(10+3*worker) * time.Millisecond)
		defer tick.Stop()
		for i := 0; ctx.Err() == nil; i++ {
			if i%8 == 0 {
				_, _ = c.Set(ctx, path, fmt.Appendf(nil, `{"done":%d}`, i), -1)
			} else {
				_, _, _ = c.Get(ctx, "/orders/config/limits")
			}
			<-tick.C
		}
	})
}

// picture saves a screenshot of the page in the manual's directory.
func (s *site) picture(name string) {
	s.t.Helper()
	height := eval[float64](s.tab, `Math.max(...[...document.querySelectorAll("main .card")].map(e => e.getBoundingClientRect().bottom)) + 20`)
	do(s.tab, "set the size", chromedp.EmulateViewport(1280, int64(height)))
	shot, err := png.Decode(bytes.NewReader(do(s.tab, "take a picture", chromedp.CaptureScreenshot())))
	if err != nil {
		s.t.Fatal(err)
	}
	var file bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&file, fewColors(shot)); err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("%s: %d bytes", name, file.Len())
	if err := os.WriteFile(manualDir+"console-"+name+".png", file.Bytes(), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// maxColors is enough for antialiased text and chart lines.
const maxColors = 256

// fewColors reduces an image to its most frequent colors, which makes the file smaller.
func fewColors(p image.Image) image.Image {
	counts := map[color.Color]int{}
	for y := range p.Bounds().Dy() {
		for x := range p.Bounds().Dx() {
			counts[p.At(x, y)]++
		}
	}
	colors := slices.SortedFunc(maps.Keys(counts), func(a, b color.Color) int { return cmp.Compare(counts[b], counts[a]) })
	small := image.NewPaletted(p.Bounds(), colors[:min(len(colors), maxColors)])
	draw.Draw(small, small.Bounds(), p, image.Point{}, draw.Src)
	return small
}
