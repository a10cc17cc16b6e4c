package shell

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// completionTimeout limits how long completion waits for the server, because the user is waiting too.
	completionTimeout = time.Second
	// maxProposals is the maximum number of children offered as completions, so that a huge child list is never fetched in full.
	maxProposals = 100
)

// proposal is a completion candidate.
type proposal struct {
	text    string
	about   string
	partial bool // the word can continue: the node has children, or the file is a directory
}

// proposals holds the candidates that match a prefix.
type proposals struct {
	list []proposal
	more string // a sentence about omitted candidates; "" if the list is complete
}

func plainProposals(texts []string) (p proposals) {
	for _, text := range texts {
		p.list = append(p.list, proposal{text: text})
	}
	return p
}

// propose returns the completions of a partial word. The words argument holds the preceding words of the command, starting with the
// command name.
func (s *Shell) propose(ctx context.Context, words []commands.Word, word string) proposals {
	p := s.possible(ctx, words, word)
	p.list = slices.DeleteFunc(p.list, func(one proposal) bool {
		// The line editor inserts candidates verbatim, so those with unprintable characters are omitted.
		return !strings.HasPrefix(one.text, word) || text.Printable(one.text) != one.text
	})
	return p
}

func (s *Shell) possible(ctx context.Context, words []commands.Word, word string) (p proposals) {
	if len(words) == 0 {
		for _, name := range s.names() {
			p.list = append(p.list, proposal{text: name, about: s.commands[name].About})
		}
		return p
	}
	cmd := s.find(words[0].Text)
	if cmd == nil {
		return p
	}
	next := cmd.Next(words[1:])
	switch {
	case strings.HasPrefix(word, "-"):
		for _, o := range cmd.AllOptions() {
			dash := "-"
			if strings.HasPrefix(word, "--") && len(o.Name) > 1 {
				dash = "--"
			}
			p.list = append(p.list, proposal{text: dash + o.Name, about: o.About})
		}
	case commands.IsPath(next, word):
		return s.paths(ctx, word)
	case strings.HasSuffix(next, commands.FileArgument):
		return files("", word)
	case strings.HasPrefix(word, "@") && strings.HasPrefix(next, "@"):
		return files("@", word[1:])
	case next == commands.FormArgument:
		return plainProposals(commands.Forms)
	case next == "command":
		return plainProposals(s.names())
	case next == "name" && s.opts.Contexts != nil:
		return plainProposals(s.opts.Contexts())
	case next == "on|off":
		return plainProposals(strings.Split(next, "|"))
	}
	return p
}

// paths returns the children of the node whose path has been typed so far.
func (s *Shell) paths(ctx context.Context, word string) (p proposals) {
	name, path := commands.SplitPlace(word)
	if !s.interactive && !strings.HasPrefix(path, "/") {
		if path != "" {
			return p
		}
		path = messages.RootPath
	}
	slash := strings.LastIndexByte(path, '/') + 1
	typed, prefix := strings.TrimSuffix(word, path)+path[:slash], path[slash:]
	if word == "" {
		typed = path[:slash]
	}
	if s.interactive && prefix == ".." && !strings.HasPrefix(path, "/") {
		return proposals{list: []proposal{{text: word, partial: true}}}
	}
	parent := commands.AbsolutePath(s.place.String(), cmp.Or(path[:slash], "."))
	if len(parent) > 1 {
		parent = strings.TrimSuffix(parent, "/")
	}
	c := s.client
	if name != "" {
		other, _, done, err := s.openOther(ctx, name, false)
		if err != nil {
			return p
		}
		defer done()
		c = other
	}
	if c == nil || !c.State().Connected() || !messages.ValidPath(parent) {
		return p
	}
	page, err := c.ChildrenPage(ctx, parent, client.PageOptions{Prefix: prefix, Limit: maxProposals})
	if err != nil {
		return p
	}
	children := page.Children
	if page.More {
		children = append(children, outliers(ctx, c, parent, prefix, children)...)
		p.more = fmt.Sprintf("Showing the first matches; %s has %d children. Type more of the name.",
			text.Printable(parent), page.Parent.NumChildren)
	}
	for _, child := range children {
		text := typed + child.Name
		if word == "" && strings.ContainsAny(text[:1], `-@"'|`) { // the name would be taken for an option, a file, a quote or a pipe
			text = "./" + text
		}
		p.list = append(p.list, proposal{text: text, partial: child.Stat.NumChildren > 0})
	}
	return p
}

// outliers returns a few extra children that match prefix but sort after the given page. Each shares a shorter prefix with the names
// found so far. Including them makes the common prefix of the candidates correct without reading every child.
func outliers(ctx context.Context, c *client.Client, parent, prefix string, page []client.Child) (found []client.Child) {
	if len(page) == 0 {
		return nil
	}
	common := commonPrefix(page[0].Name, page[len(page)-1].Name)
	for len(common) > len(prefix) {
		const last = "\U0010ffff" // not valid in names, so it sorts after every name with this prefix
		behind, err := c.ChildrenPage(ctx, parent, client.PageOptions{Prefix: prefix, After: common + last, Limit: 1})
		if err != nil || len(behind.Children) == 0 {
			break
		}
		found = append(found, behind.Children[0])
		common = commonPrefix(common, behind.Children[0].Name)
	}
	return found
}

func commonPrefix(a, b string) string {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	return strings.ToValidUTF8(a[:i], "")
}

// files returns the entries of a local directory, with the sign argument prepended to each name.
func files(sign, word string) (p proposals) {
	dir, prefix := filepath.Split(word)
	entries, err := os.ReadDir(cmp.Or(dir, "."))
	if err != nil {
		return p
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") && !strings.HasPrefix(prefix, ".") {
			continue
		}
		one := proposal{text: sign + dir + e.Name()}
		if info, err := os.Stat(filepath.Join(dir, e.Name())); err == nil && info.IsDir() {
			one.text, one.partial = one.text+string(filepath.Separator), true
		}
		p.list = append(p.list, one)
	}
	return p
}

// Proposal is a completion candidate for the user's shell.
type Proposal struct {
	Text, About string
	GoesOn      bool // the word can continue after Text
}

const (
	// completionSessionTimeout is the timeout of a completion session, in case its close request does not reach the server.
	completionSessionTimeout = 4 * time.Second
	// completionCloseTimeout limits how long closing that session may take.
	completionCloseTimeout = 500 * time.Millisecond
	// completionMaxReply is the maximum reply size for completion, in bytes. A server without paging sends all names at once.
	completionMaxReply = 8 << 20
)

// Propose returns the completions of the last word of a `troupe cli` command line. Paths come from the server, if it replies in time.
// Errors are ignored. The second result is a sentence about omitted candidates.
func Propose(ctx context.Context, o Options, arguments []string, word string) (list []Proposal, more string) {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	s, words := New(o), commands.Words(arguments)
	if name, _ := commands.SplitPlace(word); name == "" && s.wantsPath(words, word) {
		if s.client = connectForCompletion(ctx, o); s.client == nil {
			return nil, ""
		}
		defer closeCompletionSession(s.client)
	}
	found := s.propose(ctx, words, word)
	if len(found.list) == 1 && found.list[0].text == word && found.list[0].partial && s.wantsPath(words, word) {
		found = s.propose(ctx, words, word+"/") // a second Tab descends into the node
	}
	for _, p := range found.list {
		list = append(list, Proposal{p.text, p.about, p.partial})
	}
	return list, found.more
}

func (s *Shell) wantsPath(words []commands.Word, word string) bool {
	if len(words) == 0 || strings.HasPrefix(word, "-") {
		return false
	}
	cmd := s.find(words[0].Text)
	return cmd != nil && commands.IsPath(cmd.Next(words[1:]), word)
}

func connectForCompletion(ctx context.Context, o Options) *client.Client {
	servers, chroot, err := client.ParseServers(o.Servers)
	if err != nil {
		return nil
	}
	c, err := client.Connect(ctx, client.Options{
		Servers: servers, Chroot: chroot, Timeout: completionSessionTimeout, ReadOnly: true, Auth: o.Auth, TLS: o.TLS, SASL: o.SASL,
		MaxReply: completionMaxReply,
	})
	if err != nil {
		return nil
	}
	return c
}

func closeCompletionSession(c *client.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), completionCloseTimeout)
	defer cancel()
	_ = c.CloseSession(ctx) // if this fails, the session expires on its own
}
