package page

import "slices"

// Span is a range of the horizontal axis. A span with a name gets a boundary and a label at its start. One without a name is shaded.
type Span struct {
	Name     string
	From, To float64
}

const (
	spanRowHeight = 14
	maxSpanRows   = 12
)

// spanLabel is the position of a span's name. Row 0 is next to the plot.
type spanLabel struct {
	text           string
	boundary, left float64
	row            int
}

// spanLabels puts each name in the lowest row that has space for it, and omits the text if there is none.
func (l *Lines) spanLabels(horizontal *ruler) (labels []spanLabel, rows int) {
	var ends []float64
	for _, s := range l.Spans {
		if s.Name == "" {
			continue
		}
		label := spanLabel{text: cut(s.Name, labelSize, false, linesWidth/3), boundary: horizontal.place(s.From)}
		width := textWidth(label.text, labelSize, false)
		if label.left = label.boundary + 3; label.left+width > linesWidth {
			label.left = label.boundary - 3 - width
		}
		switch free := slices.IndexFunc(ends, func(end float64) bool { return end+6 <= label.left }); {
		case free >= 0:
			label.row, ends[free] = free, label.left+width
		case len(ends) < maxSpanRows:
			label.row, ends = len(ends), append(ends, label.left+width)
		default:
			label.text = ""
		}
		labels = append(labels, label)
	}
	return labels, len(ends)
}

func (l *Lines) drawSpans(c Canvas, horizontal, vertical *ruler) {
	for _, s := range l.Spans {
		if from := horizontal.place(s.From); s.Name == "" {
			c.Rect(Point{from, vertical.to}, horizontal.place(s.To)-from, plotHeight, InkGrid)
		}
	}
	labels, _ := l.spanLabels(horizontal)
	for _, label := range labels {
		y := vertical.to - 5 - float64(label.row)*spanRowHeight
		c.Line([]Point{{label.boundary, y - labelSize + 2}, {label.boundary, vertical.from}}, 1, InkMuted, true)
		if label.text != "" {
			c.Text(Point{label.left, y}, label.text, Style{Size: labelSize, Ink: InkText})
		}
	}
}

// nameAt returns the name of a series, preceded by that of the span that contains x.
func (l *Lines) nameAt(s Series, x float64) string {
	for _, span := range l.Spans {
		if span.Name != "" && span.From <= x && x <= span.To {
			return span.Name + ", " + s.Name
		}
	}
	return s.Name
}
