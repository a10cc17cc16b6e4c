package custom

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
)

// KeyKind is the type of a stage's setting.
type KeyKind uint8

// The kinds.
const (
	KeyText   KeyKind = iota
	KeyWhole          // a whole number between Min and Max
	KeyBool           // true, false, yes or no
	KeyMillis         // a duration between Min and Max milliseconds, written with a unit (250ms, 1m30s) or as a number of milliseconds
	KeyWord           // one of Words
	KeyPath           // the path of a node; another text is allowed if it is the default
)

// Key is one setting of a stage: the key stage.<id>.<name> of zoo.cfg. If the name contains "secret" or "password", the server
// hides the value wherever it displays settings. Support bundles omit the value of every KeyText.
type Key struct {
	Name     string
	Kind     KeyKind
	Default  string
	Min, Max int64 // of KeyWhole and KeyMillis; Max 0: no limit
	Words    []string
	Help     string // its effect, one sentence
	// PerMember specifies that the value may differ between the members of an ensemble, as the name of a local file does. troupe status
	// reports a difference in any other key of a durable consumer or of a stage that can reject requests.
	PerMember bool
	// Protect marks a KeyPath whose node holds rules for all clients. If the ensemble has stored users, only admins may then create that
	// node, and only admins and the clients that its ACL names may change it, even if it is open.
	Protect Protection
}

func (k *Key) check() error {
	if k.Name == "" || strings.ContainsAny(k.Name, ".= ") || k.Name == policyKey.Name || k.Name == limitKey.Name {
		return fmt.Errorf("invalid key name %q: it must not be empty or contain a dot, an equals sign or a space, and the names %s and %s are "+
			"reserved",
			k.Name, policyKey.Name, limitKey.Name)
	}
	if k.Protect != 0 && k.Kind != KeyPath {
		return fmt.Errorf("key %s has Protect, so its Kind must be KeyPath", k.Name)
	}
	if _, err := k.parse(k.Default); err != nil {
		return fmt.Errorf("key %s has the invalid default %q: %w", k.Name, k.Default, err)
	}
	return nil
}

// Range is low-level server plumbing. It describes the allowed values.
func (k *Key) Range() string {
	unit := ""
	switch k.Kind {
	case KeyText:
		return "text"
	case KeyBool:
		return "true, false"
	case KeyWord:
		return strings.Join(k.Words, ", ")
	case KeyPath:
		return "a path, such as /app"
	case KeyMillis:
		unit = " ms, or with a unit, such as 5s"
	}
	if k.Max == 0 {
		return fmt.Sprintf("%d or more%s", k.Min, unit)
	}
	return fmt.Sprintf("%d to %d%s", k.Min, k.Max, unit)
}

func (k *Key) parse(text string) (any, error) {
	wrong := fmt.Errorf("allowed: %s", k.Range())
	switch k.Kind {
	case KeyText:
		return text, nil
	case KeyBool:
		switch strings.ToLower(text) {
		case "true", "yes":
			return true, nil
		case "false", "no":
			return false, nil
		}
		return nil, wrong
	case KeyWord:
		if slices.Contains(k.Words, text) {
			return text, nil
		}
		return nil, wrong
	case KeyPath:
		if messages.ValidPath(text) || text == k.Default {
			return text, nil
		}
		return nil, wrong
	}
	most := k.Max
	if most == 0 {
		most = math.MaxInt64 / int64(time.Millisecond)
	}
	parse := notation.Count
	if k.Kind == KeyMillis {
		parse = notation.Millis
	}
	n, err := parse(text)
	if err != nil || n < k.Min || n > most {
		return nil, wrong
	}
	if k.Kind == KeyMillis {
		return time.Duration(n) * time.Millisecond, nil
	}
	return n, nil
}

// Every stage has these two keys.
var (
	policyKey = Key{
		Name: "policy", Kind: KeyWord, Words: []string{"refuse", "pass"},
		Help: "Whether a request is refused or passed through if it times out, makes the stage panic, or meets a failed stage.",
	}
	limitKey = Key{
		Name: "limit", Kind: KeyMillis, Min: 1, Help: "How long the stage may work on one item before the policy applies.",
	}
)

// AllKeys is low-level server plumbing. It lists the keys of a stage, beginning with those that every stage has.
func (s *Spec) AllKeys() []Key {
	policy, limit := policyKey, limitKey
	policy.Default = s.Policy.String()
	limit.Default = strconv.FormatInt(s.limit().Milliseconds(), 10)
	return slices.Concat([]Key{policy, limit}, s.concurrencyKey(), s.Keys)
}

const concurrencyName = "concurrency"

// concurrencyKey returns the key for Concurrency, unless the stage is a Consumer or has its own key with that name.
func (s *Spec) concurrencyKey() []Key {
	key := Key{
		Name: concurrencyName, Kind: KeyWhole, Default: strconv.Itoa(s.Concurrency), Max: MostHeld,
		Help: "How many items the stage receives at a time; 0 means the maximum.",
	}
	if s.consumer != nil || slices.ContainsFunc(s.Keys, func(k Key) bool { return k.Name == key.Name }) {
		return nil
	}
	return []Key{key}
}

func (s *Spec) limit() time.Duration {
	if s.Limit == 0 {
		return DefaultLimit
	}
	return s.Limit
}

// Settings are the values of a stage's keys. It panics if the stage asks for a key that it hasn't declared, or as another
// type.
type Settings struct{ values map[string]any }

// SettingError reports a wrong value, or a key that the stage doesn't have.
type SettingError struct{ Key, Problem string }

// Error implements error.
func (e *SettingError) Error() string { return e.Key + ": " + e.Problem }

// Configure is low-level server plumbing. It returns the stage with its settings, given as texts by key name. Absent keys have their
// defaults. An invalid setting is reported as a SettingError; any other error means that the stage's Filter is invalid.
func (s Spec) Configure(texts map[string]string) (Active, error) {
	active := Active{Spec: s, Settings: Settings{values: map[string]any{}}}
	known := map[string]bool{}
	for _, k := range s.AllKeys() {
		known[k.Name] = true
		text, set := texts[k.Name]
		if !set {
			text = k.Default
		}
		value, err := k.parse(text)
		if err != nil {
			return active, &SettingError{Key: k.Name, Problem: err.Error()}
		}
		active.Settings.values[k.Name] = value
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if !known[name] {
			return active, &SettingError{Key: name, Problem: "unknown key; valid keys: " + strings.Join(slices.Sorted(maps.Keys(known)), ", ")}
		}
	}
	active.Policy = Refuse
	if active.Settings.Text(policyKey.Name) == PassOn.String() {
		active.Policy = PassOn
	}
	active.Limit = active.Settings.Duration(limitKey.Name)
	if n, ok := active.Settings.values[concurrencyName].(int64); ok && (s.Concurrency > 0 || s.concurrencyKey() != nil) {
		active.Concurrency = int(min(max(n, 0), MostHeld))
	}
	if err := s.checkPolicy(active.Policy); err != nil {
		return active, err
	}
	if err := s.validate(active.Settings); err != nil {
		return active, err
	}
	return active, active.filter().check()
}

// validate calls Validate and converts any error to a SettingError.
func (s *Spec) validate(settings Settings) error {
	if s.Validate == nil {
		return nil
	}
	err := s.Validate(settings)
	var setting *SettingError
	if err == nil || errors.As(err, &setting) {
		return err
	}
	return &SettingError{Key: "*", Problem: err.Error()}
}

// Text is the value of a KeyText, KeyWord or KeyPath.
func (s Settings) Text(name string) string { return setting[string](s, name) }

// Whole is the value of a KeyWhole.
func (s Settings) Whole(name string) int64 { return setting[int64](s, name) }

// Bool is the value of a KeyBool.
func (s Settings) Bool(name string) bool { return setting[bool](s, name) }

// Duration is the value of a KeyMillis.
func (s Settings) Duration(name string) time.Duration { return setting[time.Duration](s, name) }

func setting[T any](s Settings, name string) T {
	value, ok := s.values[name].(T)
	if !ok {
		panic(fmt.Sprintf("the stage has no key %s of type %T", name, value))
	}
	return value
}

// SharedSettings is low-level server plumbing. It returns the settings that all members of an ensemble should agree on, as text by key
// name: the values of the Spec's Keys, except those marked PerMember. The values may be secrets.
func (s Active) SharedSettings() map[string]string {
	shared := map[string]string{}
	for _, k := range s.Keys {
		value := s.Settings.values[k.Name]
		unset := k.Name == plainKey && value == any(false) // 0.7 omits the default too, and members compare the results
		if !k.PerMember && !unset {
			shared[k.Name] = fmt.Sprint(value)
		}
	}
	return shared
}
