package guarantees

import "testing"

func TestStored(t *testing.T) {
	type nodes = map[string]string
	for name, c := range map[string]struct {
		sources []nodes
		lost    bool
	}{
		"all in one source":              {sources: []nodes{{"/a": "1", "/b": ""}}},
		"spread over two sources":        {sources: []nodes{{"/a": "1"}, {"/b": ""}}},
		"other data in another source":   {sources: []nodes{{"/a": "0", "/b": ""}, {"/a": "1"}}},
		"only other data":                {sources: []nodes{{"/a": "0", "/b": ""}}, lost: true},
		"a node without data is missing": {sources: []nodes{{"/a": "1"}}, lost: true},
		"no source":                      {lost: true},
	} {
		t.Run(name, func(t *testing.T) {
			var sources []Source
			for _, source := range c.sources {
				sources = append(sources, func(path string) ([]byte, bool) {
					data, ok := source[path]
					return []byte(data), ok
				})
			}
			if err := (Stored{"/a": []byte("1"), "/b": nil}).Check(sources...); (err != nil) != c.lost {
				t.Errorf("Check returned %v, want a loss: %v", err, c.lost)
			}
		})
	}
}
