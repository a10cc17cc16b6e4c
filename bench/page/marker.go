package page

// markers are the outlines of the series' markers, in points; nil is a dot. Their number shares no factor with SeriesInks, so a pair of
// color and marker repeats only after 70 series.
var markers = [...][]Point{
	nil,
	{{-3, -3}, {3, -3}, {3, 3}, {-3, 3}},
	{{0, -5}, {4.5, 3}, {-4.5, 3}},
	{{0, -5}, {4, 0}, {0, 5}, {-4, 0}},
	{{0, 5}, {-4.5, -3}, {4.5, -3}},
	{{-4, -4}, {4, -4}, {1, 0}, {4, 4}, {-4, 4}, {-1, 0}},
	{{-1.2, -5}, {1.2, -5}, {1.2, 5}, {-1.2, 5}},
}

// polygonCanvas is a canvas that can fill any outline. Other canvases get dots for all markers.
type polygonCanvas interface {
	polygon(corners []Point, ink Ink)
}

func drawMarker(c Canvas, at Point, s Series) {
	var corners []Point
	for _, p := range markers[s.Ink%len(markers)] {
		corners = append(corners, Point{at.X + p.X, at.Y + p.Y})
	}
	if filler, ok := c.(polygonCanvas); ok && corners != nil {
		filler.polygon(corners, seriesInk(s.Ink))
	} else {
		c.Dot(at, 3, seriesInk(s.Ink))
	}
}
