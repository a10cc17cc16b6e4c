//go:build unix

package machine

import "runtime"

// MachineInfo describes the machine on which a comparison ran.
type MachineInfo struct {
	OS         string `json:"os"`
	Arch       string `json:"arch"`
	Processors int    `json:"processors"`
	Model      string `json:"model,omitempty"`
	Kernel     string `json:"kernel,omitempty"`
	MemoryMiB  int64  `json:"memory_mib,omitempty"`
	Go         string `json:"go"`
}

// ThisMachine describes this machine. Fields that the operating system does not provide are left empty.
func ThisMachine() MachineInfo {
	m := MachineInfo{OS: runtime.GOOS, Arch: runtime.GOARCH, Processors: runtime.NumCPU(), Go: runtime.Version()}
	m.Model, m.Kernel, m.MemoryMiB = systemInfo()
	return m
}
