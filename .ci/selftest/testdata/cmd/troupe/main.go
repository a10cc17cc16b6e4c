// Command troupe fails if an embedded file or a setting of go.mod is broken.
package main

import (
	"embed"
	"io/fs"
	"log"

	_ "example.com/small/library"
)

//go:embed pages
var pages embed.FS

func main() {
	names, _ := fs.Glob(pages, "pages/*/*")
	for _, name := range names {
		if text, _ := pages.ReadFile(name); string(text) != "intact\n" {
			log.Fatalf("%s is broken", name)
		}
	}
	defer func() {
		if recover() == nil {
			log.Fatal("panicnil is set")
		}
	}()
	panic(nil)
}
