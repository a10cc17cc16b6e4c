package console

import (
	"io/fs"
	"net/http"
	"path"
	"strings"
)

// ManualPage is a page of the manual in Markdown. Its first line is "# " and the title.
type ManualPage struct {
	Name string `json:"name"` // the topic of `troupe help TOPIC`
	Text string `json:"text"`
}

// manual returns all pages in one response, because they are short and the browser searches them.
func (s *Service) manual(*Request) (any, error) {
	pages := []ManualPage{}
	if s.pages == nil {
		return pages, nil
	}
	files, err := fs.Glob(s.pages, "*.md")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		text, err := fs.ReadFile(s.pages, file)
		if err != nil {
			return nil, err
		}
		pages = append(pages, ManualPage{Name: strings.TrimSuffix(path.Base(file), ".md"), Text: string(text)})
	}
	return pages, nil
}

// picture serves an image of the manual.
func (s *Service) picture(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("picture")
	if s.pages != nil && path.Ext(name) == ".png" {
		if data, err := fs.ReadFile(s.pages, name); err == nil {
			serve(w, r, name, data)
			return
		}
	}
	http.NotFound(w, r)
}

// ExplainedSetting is a configuration key with its description and current value. Secrets are replaced by asterisks.
type ExplainedSetting struct {
	Key      string `json:"key"`
	Value    string `json:"value"`
	Source   string `json:"source"` // where the value was set; "" for a family of keys
	Group    string `json:"group"`
	Range    string `json:"range"`
	Default  string `json:"default"`
	Effect   string `json:"effect"`
	Variable string `json:"variable"`
}

func (s *Service) settings(*Request) (any, error) {
	list := []ExplainedSetting{}
	for _, e := range s.env.Config.Explain() {
		list = append(list, ExplainedSetting{
			Key: e.Key, Value: e.Value, Source: e.Source, Group: e.Group, Range: e.Range, Default: e.Default, Effect: e.Effect, Variable: e.Variable,
		})
	}
	return list, nil
}
