package main

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// markup is the kind of text in which a word appears.
type markup int

const (
	plainText markup = iota
	codeSpan
	codeBlock
)

var (
	// notMentions matches text that names no file of ours, or that checkDeadLink covers: a link to a URL with its label, the
	// target of any other link, and the word after a possessive, as in "Pebble's commit.go".
	notMentions = regexp.MustCompile(`\[[^\]]*\]\(\w+:[^)]*\)|\]\([^)]*\)|\w's (` + "`[^`]*`|[^\\s`]+)")
	// relativePath matches a whole word and captures its path, without a line number or an anchor. URLs, absolute paths,
	// znodes, globs and placeholders in brackets do not match.
	relativePath = regexp.MustCompile(`^((?:\.\.?/)*\.?[A-Za-z0-9][\w./-]*)(?::[\d:-]+|#[\w-]*)?$`)
	// goSymbol matches the exported name after a package path, as in actors/custom.Stage.
	goSymbol = regexp.MustCompile(`\b\.[A-Z][\w.]*$`)
	// placeholder matches a path element in capitals, as in .ci/steps/NAME.
	placeholder = regexp.MustCompile(`/[A-Z_]+(/|$)`)
)

// checkMentions reports file names and repository paths that do not exist, in Markdown files and in Go comments. The
// changelog is exempt, because it describes former states.
func checkMentions(t *Tree, p *Policy) (found []Finding) {
	index := newPathIndex(t, p)
	for _, f := range t.Files {
		dir := path.Dir(f.Path)
		check := func(line int, text string, in markup) {
			for _, name := range pathsIn(text, t.Module) {
				if index.isOurs(dir, name, in) && !index.exists(dir, name) {
					found = append(found, Finding{f.Path, line, "stale-name", name + " does not exist: correct the name. Write a Go file " +
						"of another directory with its path, one of another project as project/path, and one of the reader as ./name."})
				}
			}
		}
		switch {
		case f.Syntax != nil:
			eachCommentLine(f, func(line int, text string, in markup) {
				if len(pathsIn(text, "")) > 0 { // few lines have a path, and notMentions is slow
					check(line, notMentions.ReplaceAllString(text, " "), in)
				}
			})
		case strings.HasSuffix(f.Path, ".md") && !f.InTestdata() && f.Path != "CHANGELOG.md":
			eachMarkdownRun(f, check)
		}
	}
	return found
}

// eachCommentLine calls visit for every line of the comments of a Go file, except directives.
func eachCommentLine(f *File, visit func(line int, text string, in markup)) {
	for _, group := range f.Syntax.Comments {
		for _, c := range group.List {
			if strings.HasPrefix(c.Text, "//go:") {
				continue
			}
			for i, text := range strings.Split(c.Text[len("//"):], "\n") {
				visit(f.Line(c.Pos())+i, text, plainText)
			}
		}
	}
}

// eachMarkdownRun calls visit for every run of text that has one kind of markup. A code span may continue on the next line.
func eachMarkdownRun(f *File, visit func(line int, text string, in markup)) {
	fenced, span := false, false
	for i, line := range f.Lines {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "```"):
			fenced = !fenced
		case fenced:
			visit(i+1, line, codeBlock)
		case line == "":
			span = false
		default:
			for n, text := range strings.Split(notMentions.ReplaceAllString(line, " "), "`") {
				if n > 0 {
					span = !span
				}
				if span {
					visit(i+1, text, codeSpan)
				} else {
					visit(i+1, text, plainText)
				}
			}
		}
	}
}

// pathsIn returns the words of text that have the form of a relative path. An import path of the module counts as one.
func pathsIn(text, module string) (names []string) {
	separator := func(r rune) bool { return strings.ContainsRune(" \t`\"'()[],;|", r) }
	for _, word := range strings.FieldsFunc(text, separator) {
		word = strings.TrimRight(word, ".:!?")
		for len(word) > 2 && word[0] == '*' && word[len(word)-1] == '*' { // emphasis, not a glob
			word = strings.TrimRight(word[1:len(word)-1], ".:!?")
		}
		if !strings.ContainsAny(word, "./") {
			continue
		}
		if module != "" {
			word = strings.TrimPrefix(word, module+"/")
		}
		if m := relativePath.FindStringSubmatch(word); m != nil && !placeholder.MatchString(m[1]) {
			names = append(names, goSymbol.ReplaceAllString(m[1], ""))
		}
	}
	return names
}

// pathIndex resolves the names that a page mentions.
type pathIndex struct {
	tree     *Tree
	top      []string            // the top-level directories
	ignored  []string            // the lines of .gitignore
	dirNames map[string]bool     // the last element of every directory
	byBase   map[string][]string // the paths of all files and directories, by their last element
}

func newPathIndex(t *Tree, p *Policy) *pathIndex {
	x := &pathIndex{tree: t, top: p.TopFolders, dirNames: map[string]bool{}, byBase: map[string][]string{}}
	for _, f := range t.Files {
		x.byBase[path.Base(f.Path)] = append(x.byBase[path.Base(f.Path)], f.Path)
	}
	for dir := range t.dirs {
		x.dirNames[path.Base(dir)] = true
		x.byBase[path.Base(dir)] = append(x.byBase[path.Base(dir)], dir)
	}
	if f := t.byPath[".gitignore"]; f != nil {
		x.ignored = f.Lines
	}
	return x
}

// isOurs reports whether name, mentioned on a page in dir, refers to this repository. It decides by the form of the name, so
// that files of users and of other projects need no list of exceptions.
func (x *pathIndex) isOurs(dir, name string, in markup) bool {
	ext := path.Ext(name)
	source := ext == ".go" || ext == ".md"
	first, rest, _ := strings.Cut(path.Clean(name), "/")
	for first == ".." {
		first, rest, _ = strings.Cut(rest, "/")
	}
	switch {
	case !strings.Contains(name, "/"):
		// Our scripts have lower-case names, unlike ZooKeeper's zkCli.sh. A main.go is usually the reader's own.
		script := (ext == ".sh" || ext == ".py") && name == strings.ToLower(name) && x.hasFilesBelow(dir, ext)
		return in != codeBlock && name[0] != '.' && name != "main.go" && (source || script)
	case rest == "": // ./name and ../name are usually in the reader's working directory
		return source && in != codeBlock && strings.HasPrefix(name, "../")
	case in != codeSpan && ext == "" && name[0] != '.' && strings.Count(name, "/") == 1:
		return false // an alternative or a unit, as in "server/leader" and "messages/s"
	case slices.Contains(x.top, first):
		return true
	default:
		return in != codeBlock && (x.tree.dirs[path.Join(dir, first)] || source && x.dirNames[first])
	}
}

// hasFilesBelow reports whether dir holds a file with the extension, at any depth. It is false for the root.
func (x *pathIndex) hasFilesBelow(dir, ext string) bool {
	return slices.ContainsFunc(x.tree.Files, func(f *File) bool { return path.Ext(f.Path) == ext && strings.HasPrefix(f.Path, dir+"/") })
}

// exists reports whether name is a path from dir or from the root, or the end of any path. A bare name of a Go file must be
// in dir or below it, because many packages use the same file names.
func (x *pathIndex) exists(dir, name string) bool {
	for _, full := range []string{path.Join(dir, name), path.Clean(name)} {
		if x.tree.Has(full) || x.isGenerated(full) {
			return true
		}
	}
	local := dir != "." && path.Ext(name) == ".go" && !strings.Contains(name, "/")
	return slices.ContainsFunc(x.byBase[path.Base(name)], func(full string) bool {
		return strings.HasSuffix(full, "/"+path.Clean(name)) && (!local || strings.HasPrefix(full, dir+"/"))
	})
}

// isGenerated reports whether .gitignore covers the path. Such a file exists only after a build or a test.
func (x *pathIndex) isGenerated(name string) bool {
	for ; name != "."; name = path.Dir(name) {
		if ignores(x.ignored, name, true) {
			return true
		}
	}
	return false
}
