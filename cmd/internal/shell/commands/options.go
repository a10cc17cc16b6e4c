package commands

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
)

// Option is a command option: either a switch or an option with a value.
type Option struct {
	Name  string
	Value string // the name of the value in the help; "" for a switch
	About string
}

// Word is one word of a command.
type Word struct {
	Text   string
	Quoted bool // the word was quoted, so as data it is taken literally
}

// Words converts process arguments to words. The user's shell has already removed any quotes.
func Words(arguments []string) []Word {
	words := make([]Word, len(arguments))
	for i, text := range arguments {
		words[i].Text = text
	}
	return words
}

// Arguments holds the parsed arguments of a command.
type Arguments struct {
	cmd   *Command
	set   map[string][]string
	rest  []string
	form  Form   // "" if no option sets the format
	exact []bool // for each element of rest, whether it is literal data
	dir   string // the current node at the prompt; "" elsewhere
}

func (a *Arguments) add(text string, exact bool) {
	a.rest = append(a.rest, text)
	a.exact = append(a.exact, exact)
}

// ParseAt is like Parse, but resolves relative paths, including "." and "..", against dir, the path of the current node. Paths in
// another context are left unchanged.
func (c *Command) ParseAt(dir string, words []Word) (Arguments, error) {
	a, err := c.parseWords(words)
	a.dir = dir
	if err == nil && c.Here && len(a.rest) == 0 {
		a.add(dir, false)
		return a, nil
	}
	if err == nil {
		err = a.checkCount()
	}
	for i, text := range a.rest {
		if name, _ := SplitPlace(text); name == "" && IsPath(c.Argument(i), text) {
			a.rest[i] = AbsolutePath(dir, text)
		}
	}
	if name, _ := SplitPlace(a.value("as")); name == "" && a.has("as") {
		a.set["as"] = []string{AbsolutePath(dir, a.value("as"))}
	}
	return a, err
}

// Next returns the name of the argument that would follow the given words: either an option's value, or a positional argument as named
// by [Command.Argument].
func (c *Command) Next(words []Word) string {
	if last := len(words) - 1; last >= 0 && strings.HasPrefix(words[last].Text, "-") {
		name := strings.TrimLeft(words[last].Text, "-")
		o := cmp.Or(c.option(name), findOption(commonOptions, name))
		if o != nil && o.Value != "" {
			if o.Name == FileArgument {
				return FileArgument // zkCli's usage calls this value "path"
			}
			return o.Value
		}
	}
	a, _ := c.Parse(words) // the arguments may still be incomplete
	return c.Argument(len(a.rest))
}

// IsPath reports whether an argument is a node path. name is the argument's name in Usage, and text is its value. For the name
// "@file|path", a value that starts with @ is a file. For other alternatives, such as "path|session", the value is a path only if it
// starts with a slash or a dot.
func IsPath(name, text string) bool {
	path, other := false, false
	for one := range strings.SplitSeq(name, "|") {
		switch {
		case strings.HasSuffix(one, PathArgument):
			path = true
		case !strings.HasPrefix(one, "@"):
			other = true
		case strings.HasPrefix(text, "@"):
			return false
		}
	}
	return path && (!other || text != "" && (text[0] == '/' || text[0] == '.'))
}

// AbsolutePath resolves a relative path against dir, the path of the current node.
func AbsolutePath(dir, text string) string {
	if text == "" || text[0] == '/' {
		return text
	}
	whole := path.Join(dir, text)
	if strings.HasSuffix(text, "/") && whole != messages.RootPath {
		whole += "/" // keep the slash: a sequential node's name may consist of only its number
	}
	return whole
}

// ErrHelp is returned when the arguments request the command's help.
var ErrHelp = errors.New("help")

// Parse parses arguments as zkCli does. Options may appear anywhere, with one or two dashes, and single-letter switches may be combined
// (-sw). Negative numbers and words after "--" are not options.
func (c *Command) Parse(words []Word) (Arguments, error) {
	a, err := c.parseWords(words)
	if err != nil {
		return a, err
	}
	return a, a.checkCount()
}

// parseWords is like Parse, but accepts any number of positional arguments.
func (c *Command) parseWords(words []Word) (Arguments, error) {
	a := Arguments{cmd: c, set: map[string][]string{}}
	var literal []Word
	for i := 0; i < len(words); i++ {
		word := words[i].Text
		if word == "--" {
			literal = words[i+1:]
			break
		}
		if len(word) < 2 || word[0] != '-' {
			a.add(word, words[i].Quoted)
			continue
		}
		name, value, inline := strings.Cut(strings.TrimPrefix(word[1:], "-"), "=")
		opt := cmp.Or(c.option(name), findOption(commonOptions, name))
		if opt != nil && opt.Value != "" && !inline {
			if i++; i == len(words) {
				return a, a.Misuse("Missing argument for option: %s", name)
			}
			value = words[i].Text
		}
		switch {
		case opt != nil && opt.Value == "" && !inline:
			a.set[name] = append(a.set[name], "")
		case opt != nil && value == "":
			return a, emptyError{a.Misuse("%s: the value of -%s is empty", c.Name, name)}
		case opt != nil && *opt == fileOption && inline && len(a.rest) == dataIndex: // a single untrusted value must not select a file
			return a, a.Misuse("%s: the value %.60q is ambiguous: to store a file, write -file FILE; to store the text, put -- before it",
				c.Name, word)
		case opt != nil && opt.Value != "":
			a.set[name] = append(a.set[name], value)
		case c.bundle(word[1:], &a):
		case isNumber(word):
			a.add(word, true)
		case word == "-h", word == "-help", word == "--help":
			rest, _ := c.Parse(words[i+1:]) // the remaining words may set the output format
			_ = a.readForm()
			a.form = cmp.Or(rest.form, a.form)
			return a, ErrHelp
		default:
			return a, &hinted{a.Misuse("Unrecognized option: %s (put -- before data that starts with a dash)", word), c.optionHint(name)}
		}
	}
	empty := a.checkEmpty()
	for _, w := range literal {
		a.add(w.Text, true)
	}
	a.readOlderForm()
	a.reserveData()
	err := a.readForm()
	return a, cmp.Or(empty, err)
}

// emptyError is the usage error for an empty option or argument. That usually comes from an unset shell variable, and the command would
// take it for an omitted one.
type emptyError struct{ error }

// Unwrap returns the usage error.
func (e emptyError) Unwrap() error { return e.error }

// checkEmpty rejects an empty positional argument, other than a node's value.
func (a Arguments) checkEmpty() error {
	for i, text := range a.rest {
		if text == "" && (a.cmd.Argument(i) != DataArgument || a.hasDataFile()) {
			return emptyError{a.Misuse("%s: argument %d is empty", a.cmd.Name, i+1)}
		}
	}
	return nil
}

// readOlderForm converts the last argument of ZooKeeper 3.4's forms, such as "get /a watch" and "delete /a 0", to its option. As in zkCli,
// even "false" sets a watch.
func (a *Arguments) readOlderForm() {
	last := a.cmd.Most
	if len(a.rest)-1 != last || a.hasDataFile() {
		return
	}
	word := a.rest[last]
	switch {
	case slices.Contains([]string{"get", "ls", "stat"}, a.cmd.Name) && slices.Contains([]string{"watch", "true", "false", "1"}, word):
		a.set["w"] = []string{""}
	case slices.Contains([]string{"delete", "set", "setAcl"}, a.cmd.Name) && isNumber(word) && !a.has("v"):
		a.set["v"] = []string{word}
	default:
		return
	}
	a.rest = a.rest[:last]
}

// optionHint returns advice for an unknown option, or "".
func (c *Command) optionHint(name string) string {
	names := []string{"output", "json"}
	for _, o := range c.Options {
		if len(o.Name) > 1 {
			names = append(names, o.Name)
		}
	}
	if near := operate.Nearest(name, names); near != "" {
		return "did you mean -" + near + "?"
	}
	switch near := operate.Nearest(name, []string{"server", "context"}); {
	case near == name:
		return "to reach other servers from the prompt or a script, use connect or context"
	case near != "":
		return "did you mean --" + near + "?"
	}
	return ""
}

func (a Arguments) checkCount() error {
	c := a.cmd
	if len(a.rest) < c.Least {
		return c.missingArguments()
	}
	if len(a.rest) > c.Most {
		hint := ""
		if a.hasDataFile() {
			hint = "; -file replaces the data"
		} else if strings.Contains(c.Usage, "data") {
			hint = "; put quotes around data with spaces"
		}
		return a.Misuse("Too many arguments: unexpected %q for %s%s", a.rest[c.Most], c.Name, hint)
	}
	return nil
}

// readForm sets the output format from the common options, unless the command defines an option of the same name.
func (a *Arguments) readForm() error {
	if a.has("json") && a.cmd.option("json") == nil {
		a.form = JSON
	}
	for _, name := range []string{"output", "o"} {
		if a.has(name) && a.cmd.option(name) == nil {
			if err := a.form.Set(a.value(name)); err != nil {
				return a.Misuse("-%s %v", name, err)
			}
		}
	}
	return nil
}

// Form returns the output format that the options select. If they select none, it returns the given default.
func (a Arguments) Form(usual Form) Form { return cmp.Or(a.form, usual) }

// commonOptions are accepted by every command.
var commonOptions = []Option{
	{"o", "form", "print the result as " + strings.Join(Forms, ", ")}, {"output", "form", ""}, {"json", "", ""},
}

// AllOptions returns the command's own options and the common ones, without aliases.
func (c *Command) AllOptions() []Option {
	list := slices.Clone(c.Options)
	for _, o := range commonOptions {
		if o.About != "" && c.option(o.Name) == nil {
			list = append(list, o)
		}
	}
	return list
}

func (c *Command) option(name string) *Option {
	return findOption(c.Options, name)
}

func findOption(options []Option, name string) *Option {
	for i := range options {
		if options[i].Name == name {
			return &options[i]
		}
	}
	return nil
}

// bundle parses combined single-letter switches. It returns false unless every letter is a switch.
func (c *Command) bundle(letters string, a *Arguments) bool {
	for _, l := range letters {
		if opt := c.option(string(l)); opt == nil || opt.Value != "" {
			return false
		}
	}
	for _, l := range letters {
		a.set[string(l)] = append(a.set[string(l)], "")
	}
	return true
}

func isNumber(word string) bool {
	_, err := strconv.ParseFloat(word, 64)
	return err == nil
}

// Watches reports whether the command also sets a watch.
func (a Arguments) Watches() bool { return a.has("w") }

// has reports whether a switch or option was given.
func (a Arguments) has(name string) bool { return len(a.set[name]) > 0 }

// value returns the last value given for an option.
func (a Arguments) value(name string) string {
	if v := a.set[name]; len(v) > 0 {
		return v[len(v)-1]
	}
	return ""
}

// version returns the value of -v. The default is -1, which matches any version.
func (a Arguments) version() (int32, error) {
	if !a.has("v") {
		return -1, nil
	}
	n, err := strconv.ParseInt(a.value("v"), 0, 32)
	if err != nil {
		return 0, a.Misuse("-v %q is not a version: expected an integer, or -1 for any version", a.value("v"))
	}
	return int32(n), nil
}

// Word returns the positional argument at index i, or "" if there is none.
func (a Arguments) Word(i int) string {
	if i < len(a.rest) {
		return a.rest[i]
	}
	return ""
}
