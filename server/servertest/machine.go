package servertest

import "time"

// shippedSilenceLimit is syncLimit with the timing of Production.
const shippedSilenceLimit = 10 * time.Second

// Freeze simulates the failure of a process's machine with Pause. The function that it returns restarts the member, as after a reboot,
// and waits until all members serve. The others never receive another message from the old process, so they count no false alarm.
func (m *Member) Freeze() (reboot func()) {
	m.e.t.Helper()
	m.Pause()
	return m.reboot
}

// CutOff is like Freeze, but drops all packets from and to the member, including those of clients. It needs separate hosts. The fault lasts
// longer than the shipped syncLimit, because the kernel retransmits the old process's messages even after that process has been killed.
func (m *Member) CutOff() (reboot func()) {
	m.e.t.Helper()
	m.e.DropClients(m, true, true)
	m.e.Isolate(m)
	over := time.After(shippedSilenceLimit + time.Second)
	return func() {
		<-over
		m.reboot()
	}
}

func (m *Member) reboot() {
	m.e.t.Helper()
	m.Kill()
	m.e.Heal()
	m.Start()
	m.e.AwaitServing()
}
