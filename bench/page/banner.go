package page

import (
	"fmt"
)

// The green, amber and red of the charts' palette.
const (
	inkPassed  = InkSeries + 3
	inkWarning = InkSeries + 5
	inkFailed  = InkSeries + 6
)

// Sizes in the picture, in points.
const (
	bannerIndent    = 16
	bannerLine      = 18
	bannerCharWidth = 6.5
)

// maxBannerFailures limits the failures in the picture. The HTML lists all of them.
const maxBannerFailures = 5

// banner is the outcome of a run. The template reads its exported fields, and the picture draws it above the charts.
type banner struct {
	Verdict, Commit string
	Failures        []string
	Conclusion      []string
	Ink             Ink
	width           float64
}

// details returns the lines below the verdict.
func (b banner) details() []string {
	var lines []string
	for i, text := range b.Failures {
		if i == maxBannerFailures {
			lines = append(lines, fmt.Sprintf("and %d more", len(b.Failures)-i))
			break
		}
		lines = append(lines, text)
	}
	lines = append(lines, b.Conclusion...)
	for i, text := range lines {
		if runes, limit := []rune(text), int(b.width/bannerCharWidth); len(runes) > limit {
			lines[i] = string(runes[:limit]) + "…"
		}
	}
	if b.Commit != "" {
		lines = append(lines, "Generator commit: "+b.Commit)
	}
	return lines
}

// Size depends on the number of failures.
func (b banner) Size() (width, height float64) {
	return b.width, float64(1+len(b.details())) * bannerLine
}

// Draw writes the verdict and its details.
func (b banner) Draw(c Canvas) {
	at := Point{X: bannerIndent, Y: bannerLine}
	if b.Verdict != "" {
		c.Text(at, "Verdict: "+b.Verdict, Style{Size: 17, Bold: true, Ink: b.Ink})
	}
	for _, line := range b.details() {
		at.Y += bannerLine
		c.Text(at, line, Style{Size: 12, Ink: InkText})
	}
}

// above returns the drawings, preceded by a row that holds only the banner unless it is empty.
func (b banner) above(drawings []Drawing, columns int) []Drawing {
	if b.Verdict == "" && b.Commit == "" {
		return drawings
	}
	row := make([]Drawing, columns)
	for i := range row {
		width, _ := drawings[i].Size()
		row[i], b.width = banner{}, b.width+width
	}
	row[0] = b
	return append(row, drawings...)
}
