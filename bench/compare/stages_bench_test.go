//go:build full && unix

package compare_test

import (
	"errors"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
)

var (
	troupeBinary  = flag.String("troupe", "", "the absolute path of the binary that the benchmarks run")
	stagesMeasure = flag.Duration("stages.measure", 2*time.Second, "how long each load is measured in one round")
)

// stageRows are built-in stages, which use the same API as custom ones. The first row is the reference.
var stageRows = []struct {
	name     string
	settings []string
}{
	{"none", nil},
	{"filter", []string{"stages=schema", "stage.schema.root=/other"}},
	{"rule", []string{"stages=ratelimit", "stage.ratelimit.writes=true", "stage.ratelimit.rate=100000000"}},
	{"observer", []string{"stages=feed"}},
}

// BenchmarkStageCost reports the median ratio of a server's throughput with a stage to that without. Each iteration is one round over
// all servers. See "Custom stages" in bench/results/SIZING.md.
func BenchmarkStageCost(b *testing.B) {
	var servers []*subject.Servers
	var order []int
	for i, row := range stageRows {
		servers = append(servers, start(b, troupe(b, row.settings...), nil))
		order = append(order, i)
	}
	for _, s := range []load.Scenario{scenario.Read(), scenario.Write()} {
		b.Run(s.Name, func(b *testing.B) {
			rates := make([][]float64, len(servers))
			for b.Loop() {
				for _, i := range order {
					rates[i] = append(rates[i], pipelinedRate(b, servers[i], s))
				}
				slices.Reverse(order)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(median(rates[0]), "none-ops/s")
			for i := 1; i < len(rates); i++ {
				var ratios []float64
				for round, rate := range rates[i] {
					ratios = append(ratios, rate/rates[0][round])
				}
				b.ReportMetric(median(ratios), stageRows[i].name+"/none")
				b.Logf("%s: %.2f to %.2f", stageRows[i].name, slices.Min(ratios), slices.Max(ratios))
			}
		})
	}
}

func pipelinedRate(b *testing.B, server *subject.Servers, s load.Scenario) float64 {
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.Window = server.Addresses(), 32
	cfg.Warmup, cfg.Duration = *stagesMeasure/4, *stagesMeasure
	r, err := load.RunClean(b.Context(), cfg, s)
	must(b, err)
	return r.PerSecond
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// troupe returns the subject for the flag -troupe, and skips the benchmark without that flag.
func troupe(b *testing.B, settings ...string) subject.Subject {
	if *troupeBinary == "" {
		b.Skip("needs -troupe")
	}
	var arguments []string
	for _, setting := range settings {
		arguments = append(arguments, "--set", setting)
	}
	of, err := subject.Troupe(*troupeBinary, arguments...)
	must(b, err)
	return of
}

// start runs a standalone server until the benchmark ends. The flag -artifacts keeps its log.
func start(b *testing.B, of subject.Subject, keys *subject.TLS) *subject.Servers {
	server, err := subject.Start(b.Context(), of, subject.Layout{Servers: 1, LogDir: b.ArtifactDir(), TLS: keys}, b.TempDir())
	must(b, err)
	b.Cleanup(func() { must(b, errors.Join(server.Kill(0, func() {}), server.Stop())) })
	return server
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
