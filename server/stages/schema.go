package stages

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// Schema returns the stage that validates values against JSON Schemas. Each child of the node stage.schema.node holds a schema and the
// paths that it applies to. The stage rejects invalid values and invalid schemas with ErrBadArguments and a reason.
//
// The stage runs at BeforeProposal, so it receives only writes that have passed the ACL and version checks, in their final order and with
// the final names of sequential nodes. It decodes the values and the schemas that a codec has encoded.
//
// A reason names the schema, the location and the keyword, but neither the value nor the schema's constants. Schemas must be persistent,
// because the server could otherwise delete them. Of those that were stored while the stage was not enabled, an ephemeral one is ignored,
// a container or TTL node cannot be changed, and an invalid one rejects all writes to its paths until it is replaced.
//
// The result for a value depends only on the value and the schemas, never on the load. The stage ends its batch after maxBatchWork, and
// the server then lets the sessions take turns, so a client with many expensive values delays mainly itself.
//
// Writes outside the subtrees that have schemas bypass the stage, except directly after a change of a schema or an election, or with more
// than 64 such subtrees. A failure of the stage affects only the writes that it would receive.
func Schema() custom.Spec {
	return custom.Spec{
		ID: "schema", Place: custom.BeforeProposal, Policy: custom.Refuse, Limit: 30 * time.Second,
		Help: "Rejects values that do not match the JSON Schemas stored for their paths.",
		Keys: []custom.Key{
			{Name: "node", Kind: custom.KeyPath, Default: "/json-schemas", Protect: custom.ProtectSubtree,
				Help: "Path of the znode whose children hold the schemas. With stored users, only admins may change open ones."},
			{Name: "root", Kind: custom.KeyPath, Default: "/",
				Help: "Root of the subtree that schemas can apply to. Writes elsewhere bypass the stage, even while it has failed."},
			{Name: "steps", Kind: custom.KeyWhole, Default: "200000", Min: 100_000, Max: 10_000_000,
				Help: "Maximum work to validate one write, in addition to one step per byte. A step is about one subschema applied to one JSON value."},
			{Name: "clientSteps", Kind: custom.KeyWhole, Default: strconv.Itoa(defaultClientSteps), Max: 1_000_000_000,
				Help: "No effect: sessions take turns instead of being limited."},
		},
		Filter: func(s custom.Settings) custom.Filter {
			return custom.Filter{
				Ops:   []messages.OpCode{messages.OpCreate, messages.OpSetData, messages.OpDelete},
				Paths: []string{s.Text("root"), s.Text("node")},
			}
		},
		Validate: validateSchemaSettings,
		New:      newSchemaStage,
	}
}

const (
	// maxBatchWork is the work after which a batch ends. It takes a few milliseconds, and covers a full batch of small values.
	maxBatchWork       = 25_000 * step
	defaultClientSteps = 1_000_000
)

type schemaStage struct {
	env       *custom.Env
	dir, root string
	budget    *budget
	rules     ruleSet
	loadErr   error // a schema could not be decoded, so the paths that it applies to are unknown
	validated interface{ Inc() }

	loaded bool // all rules have been read in this epoch
	epoch  uint32
	// The rules change only through writes that this stage passes, but it is not notified whether such a write is accepted. It therefore
	// reads the nodes of those rules again for each batch, until the tree has reached the zxid of their last such write.
	unsettled map[string]messages.Zxid
}

func newSchemaStage(env *custom.Env) (custom.Stage, error) {
	if env.Settings.Whole("clientSteps") != defaultClientSteps {
		env.Log.Warn().Msg("stage.schema.clientSteps has no effect, because sessions take turns; remove the key")
	}
	s := &schemaStage{
		env: env, dir: env.Settings.Text("node"), root: env.Settings.Text("root"), unsettled: map[string]messages.Zxid{},
		budget: &budget{perWrite: env.Settings.Whole("steps") * step}, validated: env.Counter("validated"),
	}
	return s, nil
}

func validateSchemaSettings(s custom.Settings) error {
	if messages.HasPathPrefix(s.Text("root"), s.Text("node")) {
		return &custom.SettingError{Key: "root", Problem: "the root must be outside stage.schema.node, which is " + s.Text("node")}
	}
	return nil
}

// Handle implements custom.Stage.
func (s *schemaStage) Handle(batch []custom.Item) []custom.Item {
	if epoch := batch[0].Zxid().Epoch(); epoch != s.epoch {
		s.epoch = epoch
		s.loaded = false
	}
	if !s.loaded || len(s.unsettled) > 0 {
		s.refresh(&batch[0])
	}
	s.budget.spent = 0
	for i := range batch {
		item := &batch[i]
		var changed ruleSet
		err := s.check(item, &changed)
		if err != nil {
			item.Reject(messages.ErrBadArguments, err.Error())
		} else if len(changed.byNode) > 0 {
			for node := range changed.byNode {
				s.unsettled[node] = max(s.unsettled[node], item.Zxid())
			}
			s.env.Narrow()
		}
		// A rejection can change whether a later write to a schema succeeds, so it ends the batch too.
		if err != nil || len(changed.byNode) > 0 || s.budget.spent > maxBatchWork {
			item.EndBatch()
			break
		}
	}
	return batch
}

// refresh makes the rules match the tree as it is before an item.
func (s *schemaStage) refresh(next *custom.Item) {
	applied := s.env.LastZxid()
	if s.loaded {
		s.loadErr = s.loadUnsettled(next, applied)
	} else {
		s.loadErr = s.loadAll()
	}
	s.loaded = s.loadErr == nil
	maps.DeleteFunc(s.unsettled, func(_ string, zxid messages.Zxid) bool { return zxid <= applied })
	switch {
	case s.loadErr != nil:
		s.env.ReportFailure(s.loadErr)
		s.env.Narrow()
	case len(s.unsettled) == 0:
		s.narrow()
	}
}

func (s *schemaStage) loadAll() error {
	missing := maps.Clone(s.rules.byNode)
	for _, n := range s.env.Children(s.dir) {
		delete(missing, n.Path)
		if err := s.load(n); err != nil {
			return err
		}
	}
	for node := range missing {
		s.rules.remove(node)
	}
	return nil
}

// loadUnsettled reads a node for the last time from the committed tree, because the view before an item includes the writes of its batch
// that an earlier stage has rejected. The server repeats the batch in that case.
func (s *schemaStage) loadUnsettled(next *custom.Item, applied messages.Zxid) error {
	for _, node := range slices.Sorted(maps.Keys(s.unsettled)) {
		tree := s.env.Committed()
		if s.unsettled[node] > applied {
			tree = s.env.TreeBefore(next)
		}
		if n, ok := tree.Node(node); !ok || messages.ParentPath(node) != s.dir {
			s.rules.remove(node)
		} else if err := s.load(n); err != nil {
			return err
		}
	}
	return nil
}

// load reads the rule in a node. It keeps the compiled schema if the node has not changed.
func (s *schemaStage) load(n custom.Node) error {
	if n.Ephemeral {
		s.env.Log.Warn().Str("path", n.Path).Msg("ignoring an ephemeral node among the schemas")
		s.rules.remove(n.Path)
		return nil
	}
	source, err := s.env.Plain(n.Path, n.Data)
	if err != nil {
		return err
	}
	if old := s.rules.byNode[n.Path]; old != nil && bytes.Equal(old.source, source) {
		return nil
	}
	r := parseRule(n.Path, source)
	if r.err != nil {
		s.logInvalid(r)
	} else if expires(n) {
		s.env.Log.Warn().Str("path", n.Path).
			Msg("a stored schema is a container or has a TTL, so the server may delete it; recreate it as a persistent node")
	}
	s.rules.put(r)
	return nil
}

// narrow lets the writes that no schema can match bypass the stage. The server compares each write with every path, so the index of the
// rules is faster if there are many.
func (s *schemaStage) narrow() {
	const maxPaths = 64
	if len(s.rules.byPrefix) <= maxPaths {
		s.env.Narrow(append(slices.Collect(maps.Keys(s.rules.byPrefix)), s.dir)...)
	}
}

// logInvalid reports a schema that was stored while the stage was not enabled.
func (s *schemaStage) logInvalid(r *rule) {
	s.env.Log.Warn().Err(r.err).Str("path", r.node).Int("patterns", len(r.patterns)).
		Msg("invalid stored schema; rejecting writes to the paths that it names, if any, until it is replaced or deleted")
}

// check validates one transaction, and puts the rules that it writes into changed. A multi is atomic, so its values must match the schemas
// as they are after the whole multi.
func (s *schemaStage) check(item *custom.Item, changed *ruleSet) error {
	s.budget.reset()
	changes := item.Changes()
	for i := range changes {
		c := &changes[i]
		switch {
		case c.Path == s.dir && c.Op == messages.OpCreate && (c.Ephemeral || c.Container || c.TTL > 0):
			return fmt.Errorf("%s holds the schemas, so it must be a persistent node without a TTL", s.dir)
		case c.Path == s.dir || !messages.HasPathPrefix(c.Path, s.dir):
		case c.Op == messages.OpDelete:
			changed.put(&rule{node: c.Path}) // it has no patterns
		case writesValue(c):
			r, err := s.checkRule(item, c)
			if err != nil {
				return fmt.Errorf("invalid schema %s: %w", c.Path, err)
			}
			changed.put(r)
		}
	}
	for i := range changes {
		if c := &changes[i]; writesValue(c) && s.governs(c.Path) {
			creates := c.Op == messages.OpCreate || item.Op() == messages.OpPut // a put restores a node, possibly with several changes
			if err := s.checkValue(s.rules.matchingWith(changed, c.Path), c, creates); err != nil {
				return err
			}
		}
	}
	return nil
}

func writesValue(c *custom.Change) bool {
	return c.Op == messages.OpCreate || c.Op == messages.OpSetData
}

// governs reports whether schemas can apply to a path. They never apply to the schemas themselves, so that no schema can prevent its own
// repair, or to the server's own nodes.
func (s *schemaStage) governs(path string) bool {
	return messages.HasPathPrefix(path, s.root) && !messages.HasPathPrefix(path, s.dir) && !messages.HasPathPrefix(path, messages.SystemPath)
}

// checkRule validates a write below the node that holds the schemas, and returns the new rule.
func (s *schemaStage) checkRule(item *custom.Item, c *custom.Change) (*rule, error) {
	after := s.env.TreeAfter(item)
	node, _ := after.Node(c.Path)
	dir, _ := after.Node(s.dir)
	switch {
	case messages.ParentPath(c.Path) != s.dir:
		return nil, fmt.Errorf("a schema must be a direct child of %s", s.dir)
	case expires(node):
		return nil, errors.New("a schema must be a persistent node, not an ephemeral node, a container or a node with a TTL")
	case expires(dir) && c.Op == messages.OpCreate:
		return nil, fmt.Errorf("%s is a container or has a TTL, so it could be deleted with its ACL; recreate it as a persistent node", s.dir)
	}
	s.budget.left = min(s.budget.left, s.budget.perWrite) // the schema must also compile later, without the rest of this multi
	if err := s.decode(c); err != nil {
		return nil, err
	}
	r := parseRule(c.Path, c.Data)
	if r.err != nil {
		return nil, r.err
	}
	for _, p := range r.patterns {
		if !s.governs(p.prefix) {
			return nil, fmt.Errorf("the path %s must be in %s (stage.schema.root), and outside %s and %s",
				quote(p.text), s.root, messages.SystemPath, s.dir)
		}
	}
	return r, r.compile(s.budget)
}

// decode replaces a change's value by the one that clients read, and adds the steps for its bytes to the budget.
func (s *schemaStage) decode(c *custom.Change) (err error) {
	if c.Data, err = s.env.Plain(c.Path, c.Data); err != nil {
		return err
	}
	s.budget.allow(len(c.Data))
	return nil
}

// expires reports whether the server may delete a node without a client's request.
func expires(n custom.Node) bool { return n.Ephemeral || n.Container || n.TTL > 0 }

// checkValue validates a value against all schemas that match its path.
func (s *schemaStage) checkValue(matches []binding, c *custom.Change, creates bool) error {
	if s.loadErr != nil {
		return errors.New("a stored schema cannot be decoded; repair the codec, or replace the schema (the leader's log has the cause)")
	}
	if len(matches) == 0 {
		return nil
	}
	if err := s.decode(c); err != nil {
		return err
	}
	s.validated.Inc()
	var doc *document
	for _, m := range matches {
		var err error
		switch {
		case len(c.Data) == 0 && m.allowsEmpty(creates):
		case len(c.Data) == 0:
			err = errors.New(`the value is empty, and the schema does not set "allowEmpty"`)
		case doc == nil:
			doc, err = parseJSON(c.Data)
		}
		if doc != nil {
			err = s.validate(m.rule, doc)
		}
		if err != nil {
			return fmt.Errorf("schema %s rejects %s: %w", m.rule.node, truncate(c.Path, 200), err)
		}
	}
	return nil
}

// validate returns an error that describes how a value violates a rule's schema, or nil.
func (s *schemaStage) validate(r *rule, doc *document) error {
	if r.compiled == nil && r.err == nil {
		// The write does not pay for compiling a stored schema, so that its result does not depend on earlier writes.
		left := s.budget.left
		s.budget.reset()
		s.budget.allow(len(r.source))
		if r.compile(s.budget) != nil {
			s.logInvalid(r)
		}
		s.budget.left = left
	}
	if r.err != nil { // the cause could reveal the schema to a client that may not read it
		return errors.New("the stored schema is invalid; replace or delete it (the leader's log has the cause)")
	}
	return validateDocument(r.compiled, doc, s.budget)
}
