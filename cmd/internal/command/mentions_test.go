package command

import (
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/cli"
)

var (
	// mention matches the words after "troupe", up to the end of the command or the clause.
	mention = regexp.MustCompile("(?m)(?:^|[\\s\"'`(>]|\\./|bin/)troupe ([a-z].*?)(?:$|[`;|)#&]|[,.:](?: |$)| -- |  | and | or )")
	// plainWord matches a command's name, but no placeholder.
	plainWord = regexp.MustCompile(`^[a-z][a-zA-Z-]*$`)
	flagName  = regexp.MustCompile(`^\[?(--?)([a-zA-Z][\w-]*)`)

	// proseWords follow the name of the program, its user or a group of commands in a sentence.
	proseWords = strings.Fields("at beside binary can command commands dies directory exits failed in is itself keeps module receives " +
		"replaces service subcommand subdirectory that would")
	// signedText matches the messages from which MACs are computed.
	signedText = regexp.MustCompile(`troupe (learner|join) %`)
	// quoted matches an argument in quotes, which may have the flags of another program.
	quoted = regexp.MustCompile(` '[^']*'?| "[^"]*"?`)
	// shellWords are the commands of the shell itself.
	shellWords = strings.Fields("help version")
)

// checkMention returns an error if the words name a command or a flag that does not exist. TestLinksFromCode checks help topics.
func checkMention(c *cobra.Command, words []string) error {
	for len(words) > 0 && c.HasSubCommands() && plainWord.MatchString(words[0]) {
		i := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == words[0] || sub.HasAlias(words[0]) })
		if i < 0 && slices.Contains(proseWords, words[0]) {
			return nil
		}
		if i < 0 {
			return fmt.Errorf("%s has no command %q; if this is prose, extend proseWords", c.CommandPath(), words[0])
		}
		c, words = c.Commands()[i], words[1:]
	}
	c.InitDefaultHelpFlag()
	var options map[string]bool
	if c.Name() == "cli" && len(words) > 0 {
		verb := words[0]
		if plainWord.MatchString(verb) && !isShellCommand(verb) && !slices.Contains(slices.Concat(shellWords, proseWords), verb) {
			return fmt.Errorf("the shell has no command %q", verb)
		}
		options = cli.CommandOptions(words[max(0, slices.IndexFunc(words, isShellCommand))])
	}
	for _, word := range words {
		m := flagName.FindStringSubmatch(word)
		if m == nil {
			continue
		}
		_, known := options[m[2]]
		short := m[1] == "-" && len(m[2]) == 1 && c.Flags().ShorthandLookup(m[2]) != nil
		below := slices.ContainsFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Flag(m[2]) != nil }) // after a placeholder
		if !known && !short && !below && c.Flag(m[2]) == nil {
			return fmt.Errorf("%s has no flag %s", c.CommandPath(), word)
		}
	}
	return nil
}

// checkMentions returns the number of commands in a text, and an error for each wrong one.
func checkMentions(root *cobra.Command, text string) (count int, problems []error) {
	text = regexp.MustCompile(` *\\\n\s*`).ReplaceAllString(text, " ")
	text = strings.ReplaceAll(signedText.ReplaceAllString(text, ""), "troupe troupe ", "troupe ") // as in sudo -u troupe
	for _, m := range mention.FindAllStringSubmatch(strings.ReplaceAll(text, " troupe ", "\n troupe "), -1) {
		count++
		command, _, _ := strings.Cut(quoted.ReplaceAllString(m[1], " ARGUMENT"), `"`)
		if err := checkMention(root, strings.Fields(command)); err != nil {
			problems = append(problems, fmt.Errorf("troupe %s: %w", m[1], err))
		}
	}
	return count, problems
}

// literals returns the strings of a Go file, each on a new line unless it is concatenated with the previous one.
func literals(source []byte) string {
	var s scanner.Scanner
	var text strings.Builder
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for {
		switch _, kind, literal := s.Scan(); {
		case kind == token.EOF:
			return text.String()
		case kind == token.STRING:
			value, _ := strconv.Unquote(literal) // the file compiles
			text.WriteString(value)
		case kind != token.ADD && !strings.HasSuffix(text.String(), "\n"):
			text.WriteByte('\n')
		}
	}
}

// TestMentionedCommandsExist checks every troupe command in a message, a finding, the console or a page.
func TestMentionedCommandsExist(t *testing.T) {
	t.Parallel()
	root := plain.NewRoot()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	const planted = `f("run troupe backup " + "load; troupe rol, troupe roll --quickly or troupe cli ls -Z /", "troupe cli list")`
	if _, problems := checkMentions(root, literals([]byte(planted))); len(problems) != 5 {
		t.Fatalf("five mistakes are planted, but these were found: %v", problems)
	}
	shipped := regexp.MustCompile(`\.(go|js|md|yaml|tmpl|tpl|txt|cfg|conf|service)$`)
	skipped := regexp.MustCompile(`^(\.git|testdata|vendor|.*test)$`)
	total := 0
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && skipped.MatchString(d.Name()):
			return fs.SkipDir
		case !d.Type().IsRegular() || !shipped.MatchString(path) || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		text := string(source)
		if !strings.Contains(text, "troupe ") {
			return err
		}
		if filepath.Ext(path) == ".go" {
			text = literals(source)
		}
		count, problems := checkMentions(root, text)
		total += count
		for _, problem := range problems {
			t.Errorf("%s: %v", path, problem)
		}
		return nil
	})
	t.Logf("checked %d commands", total)
	if err != nil || total == 0 {
		t.Fatal("the files were not searched:", err)
	}
}
