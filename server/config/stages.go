package config

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/stages"
)

func init() {
	custom.RegisterBuiltIn(stages.RateLimit())
	custom.RegisterBuiltIn(stages.Schema())
	custom.RegisterBuiltIn(stages.Audit())
	custom.RegisterBuiltIn(stages.AuditSessions())
	custom.RegisterBuiltIn(stages.NewFeed().Stage())
	custom.RegisterBuiltIn(stages.Webhook())
	custom.RegisterBuiltIn(stages.Admission())
}

// Stages says which stages of somebody's own run, and with what settings.
type Stages struct {
	Names    []string                     // in their order at each place
	Audit    bool                         // the audit log is wanted, whether it is named or not
	Settings map[string]map[string]string // ID → key → text
	Active   []custom.Active              // those of Names, with their settings
}

const stagePrefix = "stage."

var stageFamily = keyFamily(stagePrefix, "<id>.<key>", "Sets an option of a stage. The options of the stages in this binary are listed "+
	"under each stage.").ours()

// settings are those of a stage. The two stages of the audit log write to one file unless the second is told otherwise.
func (c *Stages) settings(id string) map[string]string {
	own := c.Settings[id]
	file, set := c.Settings[stages.AuditID][stages.AuditFileKey]
	if id != stages.AuditSessionsID || !set {
		return own
	}
	all := map[string]string{stages.AuditFileKey: file}
	maps.Copy(all, own)
	return all
}

var stagesGroup = &keyGroup{
	title: "Custom stages and audit log",
	intro: "Stages are optional request processors that are compiled into the binary. A stage runs when it is listed in the `stages` key.",
	keys: []*keyRow{
		keyList("stages", "", func(c *Config) any { return &c.Stages.Names },
			"Stages to enable, separated by commas. Stages at the same hook point run in the order listed.").ours(),
		keyBool("audit.enable", "false", func(c *Config) any { return &c.Stages.Audit },
			"Enables the audit log, which records one line per change. It adds the `audit` stage after the stages listed in the `stages` key."),
		stageFamily,
	},
}

// applyStages finds the stages that are named and gives them their settings.
func (l *loader) applyStages() {
	c := &l.cfg.Stages
	c.Settings = map[string]map[string]string{}
	if c.Audit && !slices.Contains(c.Names, stages.AuditID) {
		c.Names = append(c.Names, stages.AuditID)
	}
	if slices.Contains(c.Names, stages.AuditID) && !slices.Contains(c.Names, stages.AuditSessionsID) {
		c.Names = append(c.Names, stages.AuditSessionsID)
	}
	for _, name := range l.sortedNames() {
		if l.keys[name] != stageFamily {
			continue
		}
		id, key, ok := strings.Cut(strings.TrimPrefix(name, stagePrefix), ".")
		if !ok {
			l.problem(l.entries[name], "invalid stage key: expected stage.<id>.<key>")
			continue
		}
		if c.Settings[id] == nil {
			c.Settings[id] = map[string]string{}
		}
		c.Settings[id][key] = l.entries[name].value
		if !slices.Contains(c.Names, id) && !hasStage(l.in.stages, id) {
			l.warn(l.entries[name].origin, l.entries[name].key,
				"stage "+id+" is not listed in stages; this setting applies only if the program adds the stage itself")
		}
	}
	known := l.registeredStages()
	for _, s := range l.in.stages {
		if slices.Contains(c.Names, s.ID) && !hasStage(known, s.ID) {
			l.cfg.listedStages = append(l.cfg.listedStages, s.ID)
		}
	}
	known = append(known, l.in.stages...)
	for i, id := range c.Names {
		l.applyStage(known, id, slices.Contains(c.Names[:i], id))
	}
	for i := range l.in.stages { // they run without a name; the server gives them these settings when it is made
		if !slices.Contains(l.cfg.listedStages, l.in.stages[i].ID) {
			_, _ = l.configure(&l.in.stages[i])
		}
	}
}

// registeredStages omits each built-in stage that the program replaces with a stage of the same ID.
func (l *loader) registeredStages() []custom.Spec {
	return slices.DeleteFunc(custom.Registered(), func(s custom.Spec) bool { return custom.IsBuiltIn(s.ID) && hasStage(l.in.stages, s.ID) })
}

func (l *loader) applyStage(known []custom.Spec, id string, twice bool) {
	c := &l.cfg.Stages
	i := slices.IndexFunc(known, func(s custom.Spec) bool { return s.ID == id })
	switch {
	case twice:
		l.problem(l.entries["stages"], "stage "+id+" is listed twice")
		return
	case i < 0:
		l.problem(l.entries["stages"], fmt.Sprintf("unknown stage %q; available stages: %s", id, stageNames(known)))
		return
	}
	if active, ok := l.configure(&known[i]); ok {
		c.Active = append(c.Active, active)
	}
}

// configure gives a stage its settings, or notes what is wrong with them and where it stands.
func (l *loader) configure(s *custom.Spec) (custom.Active, bool) {
	active, err := s.Configure(l.cfg.Stages.settings(s.ID))
	var wrong *custom.SettingError
	if errors.As(err, &wrong) {
		name := stagePrefix + s.ID + "." + wrong.Key
		entry, set := l.entries[name]
		if !set { // a required key is missing
			entry = sourceEntry{key: name, origin: l.entries["stages"].origin}
		}
		l.problem(entry, wrong.Problem)
	} else if err != nil {
		l.problem(l.entries["stages"], "stage "+s.ID+": "+err.Error())
	}
	return active, err == nil
}

func hasStage(list []custom.Spec, id string) bool {
	return slices.ContainsFunc(list, func(s custom.Spec) bool { return s.ID == id })
}

func stageNames(list []custom.Spec) string {
	if len(list) == 0 {
		return "none"
	}
	names := make([]string, len(list))
	for i := range list {
		names[i] = list[i].ID
	}
	return strings.Join(names, ", ")
}

// ActiveStages are the stages that the configuration names, then those that the program adds, all with their settings. The
// error names the setting that is wrong and where it stands.
func (c *Config) ActiveStages(more []custom.Spec) ([]custom.Active, error) {
	list := slices.Clone(c.Stages.Active)
	late, err := c.lateSettings(more)
	if err != nil {
		return nil, err
	}
	for i := range more {
		if err := more[i].Check(); err != nil {
			return nil, err
		}
		if slices.Contains(c.listedStages, more[i].ID) && !hasStage(more[:i], more[i].ID) {
			continue
		}
		if slices.ContainsFunc(list, func(s custom.Active) bool { return s.ID == more[i].ID }) {
			return nil, fmt.Errorf("duplicate stage id %s", more[i].ID)
		}
		active, err := more[i].Configure(late.over(c.Stages.settings(more[i].ID), more[i].ID))
		if err != nil {
			return nil, c.settingError(late, more[i].ID, err)
		}
		list = append(list, active)
	}
	return custom.WithDecoders(list)
}

// writeStagesHelp lists the keys of the stages in this program.
func writeStagesHelp(out *bufio.Writer, added []custom.Spec) {
	registered := slices.DeleteFunc(custom.Registered(), func(s custom.Spec) bool { return hasStage(added, s.ID) })
	for _, s := range append(registered, added...) {
		fmt.Fprintf(out, "\nSTAGE %s\n", s.ID)
		writeWrapped(out, s.Help+" Hook point: "+s.Place.String()+".", "")
		out.WriteString("\n")
		for _, k := range s.AllKeys() {
			value := k.Default
			if value == "" {
				value = "none"
			}
			fmt.Fprintf(out, "  %-40s %-24s default %s\n", stagePrefix+s.ID+"."+k.Name, k.Range(), value)
			writeWrapped(out, k.Help+" ["+stageVariable(s.ID, k.Name)+"]", "      ")
		}
	}
}
