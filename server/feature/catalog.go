package feature

import (
	_ "embed"
	"sync"

	"go.yaml.in/yaml/v4"
)

//go:embed catalog.yaml
var catalog []byte

// FindingKind describes the findings that have one code. The fields are explained in catalog.yaml.
type FindingKind struct {
	Code, Text, Next string
	Public, Secret   bool
}

var kinds = sync.OnceValue(func() map[string]FindingKind {
	var sections []struct {
		Rows []struct{ Kinds []FindingKind }
	}
	if err := yaml.Unmarshal(catalog, &sections); err != nil {
		panic(err)
	}
	byCode := map[string]FindingKind{}
	for _, s := range sections {
		for _, row := range s.Rows {
			for _, k := range row.Kinds {
				byCode[k.Code] = k
			}
		}
	}
	return byCode
})

// KindOf returns the entry for a code. An unknown code, which a member of a later release may send, gets a generic one.
func KindOf(code string) FindingKind {
	if k, ok := kinds()[code]; ok {
		return k
	}
	return FindingKind{Code: code, Text: "it has the finding " + code, Next: "troupe help findings"}
}
