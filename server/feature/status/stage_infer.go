package status

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

// Earlier releases do not report their stages in their Facts, but their part of a support bundle has the key stages and the metric
// troupe_stage_up. A bundle is expensive for the member, so the result is reused for inferredAge. If the member has no stages, it is
// reused until the member restarts or changes its state.
const inferredAge = time.Minute

// inferredStages are the stages of a member of an earlier release.
type inferredStages struct {
	stages []Stage
	state  State
	atUs   int64
}

// valid reports whether the result still describes a member with these facts.
func (i *inferredStages) valid(f *Facts, nowUs int64) bool {
	age := time.Duration(nowUs-i.atUs) * time.Microsecond
	unchanged := f.State == i.state && time.Duration(min(f.UptimeSeconds, f.StateSeconds)+1)*time.Second > age
	return unchanged && (len(i.stages) == 0 || age < inferredAge)
}

// addInferredStages sets the stages of a member of an earlier release, if they can be determined. Only a serving member has a pipeline.
func (c *Collector) addInferredStages(ctx context.Context, f *Facts, inspect bool) {
	if !f.Serving {
		return
	}
	now := c.env.Runtime.Clock.MonoUs()
	cached, _ := c.inferred.Load(f.ID)
	known, ok := cached.(*inferredStages)
	if !ok || !known.valid(f, now) {
		if !inspect {
			return
		}
		part, err := c.env.Members.Call(ctx, f.ID, callBundle, nil, nil)
		if err != nil {
			return
		}
		defer func() { _ = part.Close() }() // cancels the profiles, which follow the metrics
		stages, err := stagesInBundle(part)
		if err != nil {
			return
		}
		known = &inferredStages{stages: stages, state: f.State, atUs: now}
		c.inferred.Store(f.ID, known)
	}
	f.Stages, f.StagesInferred = slices.Clone(known.stages), true
}

var (
	stagesSetting = regexp.MustCompile(`(?m)^stages=(.*?) +# `)
	stageUpMetric = regexp.MustCompile(`(?m)^troupe_stage_up\{stage="([^"]+)"\} ([01])$`)
)

// stagesInBundle reads a member's part of a support bundle up to its metrics, and returns the stages that it mentions.
func stagesInBundle(part io.Reader) ([]Stage, error) {
	f := &Facts{Stages: []Stage{}}
	add := func(id string) *Stage {
		if f.stage(id) == nil {
			f.Stages = append(f.Stages, namedStage(id))
		}
		return f.stage(id)
	}
	for files := tar.NewReader(io.LimitReader(part, maxBundlePart)); ; {
		h, err := files.Next()
		var text []byte
		if err == nil {
			text, err = io.ReadAll(files)
		}
		if err != nil {
			return nil, fmt.Errorf("find the metrics in a support bundle: %w", err)
		}
		switch h.Name {
		case "settings.txt":
			if m := stagesSetting.FindSubmatch(text); m != nil {
				for id := range strings.FieldsFuncSeq(string(m[1]), func(r rune) bool { return r == ',' || r == ' ' }) {
					add(id)
				}
			}
		case "metrics.txt":
			for _, m := range stageUpMetric.FindAllStringSubmatch(string(text), -1) {
				add(m[1]).State = map[string]string{"0": stageFailed, "1": stageUp}[m[2]]
			}
			return f.Stages, nil
		}
	}
}

// namedStage describes a stage of which only the id is known. A stage that this binary has too is assumed to have the same hook point.
func namedStage(id string) Stage {
	for _, spec := range custom.Registered() {
		if spec.ID == id {
			s := describeStage(&spec)
			s.Version, s.Policy = "", ""
			return s
		}
	}
	return Stage{ID: id, State: stageOff, Roles: []string{}}
}
