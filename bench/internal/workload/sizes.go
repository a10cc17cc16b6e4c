//go:build unix

package workload

import (
	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/bench/keyspace"
)

// sizes is a distribution of value sizes: a weighted choice among uniform ranges.
type sizes struct {
	ranges  []sizeRange
	weight  int
	largest int
	sum     float64 // of the ranges' means, each multiplied by its weight
}

type sizeRange struct{ low, high, weight int }

func fixedSize(bytes int) (s sizes) {
	s.add(sizeRange{bytes, bytes, 1})
	return s
}

func (s *sizes) add(r sizeRange) {
	s.ranges, s.weight, s.largest = append(s.ranges, r), s.weight+r.weight, max(s.largest, r.high)
	s.sum += float64(r.low+r.high) / 2 * float64(r.weight)
}

func (s sizes) mean() float64 { return s.sum / float64(s.weight) }

func (s sizes) draw(random *keyspace.Random) int {
	left := int(random.Below(s.weight))
	for _, r := range s.ranges {
		if left -= r.weight; left < 0 {
			return r.low + int(random.Below(r.high-r.low+1))
		}
	}
	panic("the weights of a size distribution do not add up")
}

// sizes reads the key "size": a number of bytes, a range, or a list of weighted sizes and ranges.
func (f fields) sizes(absent sizes) sizes {
	if !f.has("size") {
		return absent
	}
	var s sizes
	for _, n := range f.oneOrMore("size") {
		r := sizeRange{weight: 1}
		if n.Kind == yaml.MappingNode {
			r = f.sizeRange(n)
		} else {
			r.low = f.bytes(n, "size")
			r.high = r.low
		}
		s.add(r)
	}
	return s
}

func (d *decoder) sizeRange(n *yaml.Node) sizeRange {
	f := d.fields(n, "a size", "bytes", "min", "max", "weight")
	r := sizeRange{weight: f.integer("weight", 1, 1, maxWeight)}
	switch {
	case f.has("bytes") && !f.has("min") && !f.has("max"):
		r.low = d.bytes(f.values["bytes"], "bytes")
		r.high = r.low
	case !f.has("bytes") && f.has("min") && f.has("max"):
		r.low, r.high = d.bytes(f.values["min"], "min"), d.bytes(f.values["max"], "max")
		if r.low > r.high {
			d.fail(n, "invalid size: min (%d) is greater than max (%d)", r.low, r.high)
		}
	default:
		d.fail(n, "invalid size: specify either bytes, or both min and max")
	}
	return r
}

func (d *decoder) bytes(n *yaml.Node, key string) int {
	v, err := ParseBytes(n.Value)
	if err != nil || v > keyspace.ValueBytesMax {
		d.invalid(n, key, "a number of bytes from 0 to 16MiB, such as 100, 200kB or 1MiB")
		return 0
	}
	return v
}
