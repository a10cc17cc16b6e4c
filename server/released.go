package server

import (
	"io"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// Aliases of configuration types, for programs that import them from this package.
type (
	// Config is config.Config.
	//
	// Deprecated: use config.Config.
	Config = config.Config
	// Warning is config.Warning.
	//
	// Deprecated: use config.Warning.
	Warning = config.Warning
	// Setting is config.Setting.
	//
	// Deprecated: use config.Setting.
	Setting = config.Setting
	// ConfigError is config.Error.
	//
	// Deprecated: use config.Error.
	ConfigError = config.Error
	// ConfigProblem is config.Problem.
	//
	// Deprecated: use config.Problem.
	ConfigProblem = config.Problem
	// MembershipFiles is config.MembershipFiles.
	//
	// Deprecated: use config.MembershipFiles.
	MembershipFiles = config.MembershipFiles
	// AccessConfig is config.Access.
	//
	// Deprecated: use config.Access.
	AccessConfig = config.Access
	// AdminConfig is config.Admin.
	//
	// Deprecated: use config.Admin.
	AdminConfig = config.Admin
	// ClientConfig is config.Client.
	//
	// Deprecated: use config.Client.
	ClientConfig = config.Client
	// ConnectionThrottleConfig is config.ConnectionThrottle.
	//
	// Deprecated: use config.ConnectionThrottle.
	ConnectionThrottleConfig = config.ConnectionThrottle
	// DataConfig is config.Data.
	//
	// Deprecated: use config.Data.
	DataConfig = config.Data
	// EnsembleConfig is config.Ensemble.
	//
	// Deprecated: use config.Ensemble.
	EnsembleConfig = config.Ensemble
	// LimitsConfig is config.Limits.
	//
	// Deprecated: use config.Limits.
	LimitsConfig = config.Limits
	// LogFileConfig is config.LogFile.
	//
	// Deprecated: use config.LogFile.
	LogFileConfig = config.LogFile
	// LoggingConfig is config.Logging.
	//
	// Deprecated: use config.Logging.
	LoggingConfig = config.Logging
	// MetricsConfig is config.Metrics.
	//
	// Deprecated: use config.Metrics.
	MetricsConfig = config.Metrics
	// NodesConfig is config.Nodes.
	//
	// Deprecated: use config.Nodes.
	NodesConfig = config.Nodes
	// PurgeConfig is config.Purge.
	//
	// Deprecated: use config.Purge.
	PurgeConfig = config.Purge
	// QuorumTLSConfig is config.QuorumTLS.
	//
	// Deprecated: use config.QuorumTLS.
	QuorumTLSConfig = config.QuorumTLS
	// SessionConfig is config.Session.
	//
	// Deprecated: use config.Session.
	SessionConfig = config.Session
	// StagesConfig is config.Stages.
	//
	// Deprecated: use config.Stages.
	StagesConfig = config.Stages
	// LimitedLogger is engine.LimitedLogger.
	//
	// Deprecated: use engine.LimitedLogger.
	LimitedLogger = engine.LimitedLogger
)

// NewLimitedLogger is engine.NewLimitedLogger.
//
// Deprecated: use engine.NewLimitedLogger.
func NewLimitedLogger(logger zerolog.Logger, burst int, interval time.Duration, now func() time.Time) *LimitedLogger {
	return engine.NewLimitedLogger(logger, burst, interval, now)
}

// ErrNoMembershipFile is config.ErrNoMembershipFile.
//
// Deprecated: use config.ErrNoMembershipFile.
var ErrNoMembershipFile = config.ErrNoMembershipFile

// LoadConfig is config.Load.
//
// Deprecated: use config.Load.
func LoadConfig(path string, env []string, flags map[string]string) (*Config, []Warning, error) {
	return config.Load(path, env, flags)
}

// DefaultConfig is config.Default.
//
// Deprecated: use config.Default.
func DefaultConfig() *Config { return config.Default() }

// WriteConfigHelp is config.WriteHelp.
//
// Deprecated: use config.WriteHelp.
func WriteConfigHelp(w io.Writer) error { return config.WriteHelp(w) }

// LoadDynamicConfig is config.LoadDynamic.
//
// Deprecated: use config.LoadDynamic.
func LoadDynamicConfig(path string) (messages.Membership, []Warning, error) {
	return config.LoadDynamic(path)
}

// DynamicName is config.DynamicName.
//
// Deprecated: use config.DynamicName.
func DynamicName(configFile string, version messages.Zxid) string {
	return config.DynamicName(configFile, version)
}

// DynamicVersion is config.DynamicVersion.
//
// Deprecated: use config.DynamicVersion.
func DynamicVersion(path string) (messages.Zxid, bool) { return config.DynamicVersion(path) }

// NewMembershipFiles is config.NewMembershipFiles.
//
// Deprecated: use config.NewMembershipFiles.
func NewMembershipFiles(c *Config, disk disk.FS) (*MembershipFiles, error) {
	return config.NewMembershipFiles(c, disk)
}
