package page

// Bars compares subjects by several measures. By default, each row has a scale of its own,
// from 0 to its longest bar, since rows differ in unit and size.
type Bars struct {
	Title string
	// Note is a second, quieter line below the title.
	Note  string
	Names []string // of the subjects
	Inks  []int    // which of the colours for data each has
	Rows  []BarRow
	// SharedScale draws all rows to one scale, for rows that have the same unit.
	SharedScale bool
}

// BarRow is one measure of all subjects.
type BarRow struct {
	Label string
	// Unit stands below the label, with which way is better.
	Unit string
	// Values are one for each subject; NaN for none.
	Values []float64
	// Texts are written behind the bars; empty ones stand for [Short].
	Texts []string
	// Spreads optionally holds the lowest and highest value of each subject. The range is drawn as a line across the end of the bar.
	Spreads [][2]float64
}

const (
	barsWidth  = linesWidth
	barsLabel  = 220
	barHeight  = 14
	barGap     = 3
	barsRowGap = 16
)

// Size depends on the number of rows.
func (b *Bars) Size() (width, height float64) {
	height = b.head()
	for _, row := range b.Rows {
		height += rowSize(row) + barsRowGap
	}
	return barsWidth, height + edge/2
}

func (b *Bars) head() float64 {
	h := float64(edge + titleSize + 4)
	if b.Note != "" {
		h += rowHeight
	}
	return h + float64(len(legendRows(b.Names, barsWidth)))*rowHeight + barsRowGap/2
}

// rowSize has room for two lines of text, however few bars there are.
func rowSize(row BarRow) float64 {
	bars := 0
	for _, v := range row.Values {
		if finite(v) {
			bars++
		}
	}
	return max(2*rowHeight-4, float64(bars)*(barHeight+barGap)-barGap)
}

// Draw draws the chart.
func (b *Bars) Draw(c Canvas) {
	y := drawTitles(c, b.Title, b.Note, barsWidth)
	drawLegend(c, b.Names, barsWidth, y, func(i int, at Point) {
		c.Rect(Point{at.X, at.Y - 10}, legendMark, 11, seriesInk(b.Inks[i]))
	})
	y = b.head()
	for _, row := range b.Rows {
		b.drawRow(c, row, y)
		y += rowSize(row) + barsRowGap
	}
}

func (b *Bars) drawRow(c Canvas, row BarRow, y float64) {
	c.Text(Point{edge, y + 11}, cut(row.Label, noteSize, false, barsLabel-edge-8), Style{Size: noteSize, Ink: InkText})
	c.Text(Point{edge, y + 11 + rowHeight - 3}, cut(row.Unit, labelSize, false, barsLabel-edge-8), Style{Size: labelSize, Ink: InkMuted})
	scaled := []BarRow{row}
	if b.SharedScale {
		scaled = b.Rows
	}
	longest, widest := 0.0, 0.0
	for _, r := range scaled {
		for i, v := range r.Values {
			if finite(v) {
				longest = max(longest, v, r.spread(i)[1])
				widest = max(widest, textWidth(r.text(i), labelSize, false))
			}
		}
	}
	room := barsWidth - barsLabel - edge - widest - 6
	c.Line([]Point{{barsLabel, y - 2}, {barsLabel, y + rowSize(row) + 2}}, 1, InkMuted, false)
	for i, v := range row.Values {
		if !finite(v) {
			continue
		}
		width := 0.0
		if longest > 0 {
			width = max(1, v/longest*room)
		}
		c.Rect(Point{barsLabel + 1, y}, width, barHeight, seriesInk(b.Inks[i]))
		if spread := row.spread(i); spread[0] < spread[1] && longest > 0 {
			from, to := max(0, spread[0])/longest*room, max(0, spread[1])/longest*room
			drawSpread(c, barsLabel+1+from, barsLabel+1+to, y+barHeight/2)
			width = max(width, to)
		}
		c.Text(Point{barsLabel + width + 6, y + barHeight - 3}, row.text(i), Style{Size: labelSize, Ink: InkText})
		c.Hint(Point{barsLabel + width/2, y + barHeight/2}, barHeight, b.Names[i]+": "+row.text(i))
		y += barHeight + barGap
	}
}

// drawSpread draws a horizontal line with a tick at each end.
func drawSpread(c Canvas, from, to, y float64) {
	const tick = barHeight / 4
	c.Line([]Point{{from, y}, {to, y}}, 1, InkText, false)
	for _, x := range []float64{from, to} {
		c.Line([]Point{{x, y - tick}, {x, y + tick}}, 1, InkText, false)
	}
}

func (r BarRow) spread(i int) [2]float64 {
	if i < len(r.Spreads) {
		return r.Spreads[i]
	}
	return [2]float64{}
}

func (r BarRow) text(i int) string {
	if i < len(r.Texts) && r.Texts[i] != "" {
		return r.Texts[i]
	}
	return Short(r.Values[i])
}
