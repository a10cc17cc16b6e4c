package words

import (
	"bytes"
	"fmt"
	"net/url"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// confCommand shows the settings that matter for clients and for the disk.
var confCommand = command{run: runConf, Info: Info{
	word: "conf", Names: []string{"configuration", "conf", "config"},
	Help: "The main client and disk settings. system_properties lists all settings.",
}}

// confResult: times are milliseconds, sizes bytes. Those without a JSON name are shown by the four-letter word only.
type confResult struct {
	ClientPort        int    `json:"client_port"`
	SecurePort        int    `json:"-"`
	DataDir           string `json:"data_dir"`
	DataDirSize       int64  `json:"-"`
	DataLogDir        string `json:"data_log_dir"`
	DataLogSize       int64  `json:"-"`
	TickTime          int64  `json:"tick_time"`
	MaxClientCnxns    int    `json:"max_client_cnxns"`
	MinSessionTimeout int64  `json:"min_session_timeout"`
	MaxSessionTimeout int64  `json:"max_session_timeout"`
	ServerID          int    `json:"server_id"`
	ListenBacklog     int    `json:"client_port_listen_backlog"`

	member *confMember // nil on a server that runs alone
}

// confMember is what conf adds on a member of an ensemble. Limits are ticks, Type is 0 for a participant and 1 for an
// observer; Members is "" while there is no leader, for nobody knows then which membership is in effect.
type confMember struct {
	InitLimit, SyncLimit, ElectionAlg int
	ElectionPort, QuorumPort          int
	Type                              int
	Members                           string
}

func runConf(env *Environment, _ url.Values) (commandResult, error) {
	cfg := env.Config
	snapshots, logs := env.Sizes()
	r := confResult{
		ClientPort: env.clientPort(), SecurePort: env.securePort(),
		DataDir: cfg.Data.Dir, DataDirSize: snapshots, DataLogDir: cfg.Data.LogDir, DataLogSize: logs,
		TickTime: cfg.Session.Tick.Milliseconds(), MaxClientCnxns: cfg.Client.MaxPerIP,
		MinSessionTimeout: cfg.Session.MinTimeout.Milliseconds(),
		MaxSessionTimeout: cfg.Session.MaxTimeout.Milliseconds(),
		ServerID:          cfg.Ensemble.MyID, ListenBacklog: cfg.Client.ListenBacklog,
	}
	if s, ok := env.Ensemble(); ok {
		r.member = env.confMember(s)
	}
	return r, nil
}

func (env *Environment) confMember(s cluster.Status) *confMember {
	e, m := env.Config.Ensemble, env.self(s)
	r := &confMember{InitLimit: e.InitLimit, SyncLimit: e.SyncLimit, ElectionAlg: e.ElectionAlg, Type: int(m.Role)}
	if len(m.Addresses) > 0 {
		r.ElectionPort, r.QuorumPort = m.Addresses[0].ElectionPort, m.Addresses[0].QuorumPort
	}
	if s.State != messages.Looking {
		r.Members = s.Members.String()
	}
	return r
}

func (r confResult) text(w *bytes.Buffer) {
	fmt.Fprintf(w, "clientPort=%d\nsecureClientPort=%d\n", r.ClientPort, r.SecurePort)
	fmt.Fprintf(w, "dataDir=%s\ndataDirSize=%d\n", text.Printable(r.DataDir), r.DataDirSize)
	fmt.Fprintf(w, "dataLogDir=%s\ndataLogSize=%d\n", text.Printable(r.DataLogDir), r.DataLogSize)
	fmt.Fprintf(w, "tickTime=%d\nmaxClientCnxns=%d\n", r.TickTime, r.MaxClientCnxns)
	fmt.Fprintf(w, "minSessionTimeout=%d\nmaxSessionTimeout=%d\n", r.MinSessionTimeout, r.MaxSessionTimeout)
	fmt.Fprintf(w, "clientPortListenBacklog=%d\nserverId=%d\n", r.ListenBacklog, r.ServerID)
	m := r.member
	if m == nil {
		return
	}
	fmt.Fprintf(w, "initLimit=%d\nsyncLimit=%d\nelectionAlg=%d\n", m.InitLimit, m.SyncLimit, m.ElectionAlg)
	fmt.Fprintf(w, "electionPort=%d\nquorumPort=%d\npeerType=%d\n", m.ElectionPort, m.QuorumPort, m.Type)
	if m.Members != "" {
		w.WriteString("membership: \n" + m.Members) // ends as the membership does, without a line feed
	}
}

// icfgCommand shows the configuration file as it was read.
var icfgCommand = command{run: runIcfg, Info: Info{
	Names: []string{"initial_configuration", "icfg"},
	Help:  "The configuration file as read at startup, without passwords.",
}}

type icfgResult struct {
	Text *string `json:"initial_configuration"` // null when the server was started without a file
}

func runIcfg(env *Environment, _ url.Values) (commandResult, error) {
	if env.Config.File == "" {
		return icfgResult{}, nil
	}
	return icfgResult{new(access.SecretsOfCodecs(env.Stages).Hide(env.Config.Text))}, nil
}

// syspCommand shows every setting with the value in effect. In ZooKeeper these are Java's system properties, which is
// where half of its settings come from.
var syspCommand = command{run: runSysp, Info: Info{
	Names: []string{"system_properties", "sysp"}, idle: true,
	Help: "All settings with their effective values, without passwords.",
}}

func runSysp(env *Environment, _ url.Values) (commandResult, error) {
	f := fields{}
	for _, s := range env.Config.Settings() {
		f = append(f, field{s.Key, s.Value})
	}
	return f, nil
}
