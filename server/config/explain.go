package config

import "strings"

// Explained is a configuration key with its documentation and its effective value.
type Explained struct {
	Setting
	Group    string // section title in the help
	Range    string // allowed values and unit; empty for a key family
	Default  string
	Effect   string
	Variable string // environment variable that sets the key
}

// Explain lists the keys that have an effect, in the order of the help. A key family such as server.N appears once, without a value.
func (c *Config) Explain() []Explained {
	values := map[string]Setting{}
	for _, s := range c.Settings() {
		values[s.Key] = s
	}
	var list []Explained
	for _, key := range keyTable {
		if key.unused != "" {
			continue
		}
		e := Explained{
			Setting: Setting{Key: key.name}, Group: key.group.title, Range: key.helpRange(),
			Default: strings.TrimPrefix(key.helpDefault(), "default "), Effect: key.effect, Variable: key.variable(),
		}
		if key.family {
			e.Key += key.param
		} else if s, ok := values[key.name]; ok {
			e.Setting = s
		}
		list = append(list, e)
	}
	return list
}
