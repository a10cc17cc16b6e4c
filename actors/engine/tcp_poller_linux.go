package engine

import (
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// poller lets a loop wait for its sockets and its mailboxes at once. It is an epoll instance with an eventfd, which anybody
// writes to who has work for the loop. Everything but wakeUp belongs to the loop's goroutine.
//
// Go's own poller would wake one goroutine for each socket, and each of them would need one more read to find that there is
// nothing left. Each of these system calls is reported to Go's scheduler, whose monitor then runs at short intervals. With
// one request in flight on each connection this cost more than the requests did.
type poller struct {
	epoll, wake int
	// Go's poller doesn't watch epoll itself, as each event would wake two threads. It watches another epoll instance, which
	// reports one event of epoll when it is told to.
	alarm     *os.File
	alarmRaw  syscall.RawConn
	alarmFunc func(alarm uintptr) bool
	found     int // result of alarmFunc
	sockets   map[int32]*polledSocket
	acceptors map[int32]*polledAcceptor // by their keys, which are negative and never used again
	lastKey   int32
	guests    []*poller       // of the loops that this loop hosts
	more      []*polledSocket // sockets with more to read, as the last read has filled the buffer
	turns     FIFO[socketTurn]
	others    int32 // how many loops may keep a processor while they wait, see wait
	events    [128]unix.EpollEvent
	buf       []byte // for reads of all sockets
}

// socketTurn is a call of NextTurn.
type socketTurn struct {
	socket *polledSocket
	fn     func()
}

// turnsPerPoll is how many socketTurns start between two polls. New input therefore waits for that many, however many sockets are busy.
const turnsPerPoll = 2

// pollBuffer is how much one read takes from a socket.
const pollBuffer = 64 << 10

// newPoller returns nil if the process has no more file descriptors.
func newPoller() *poller {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	wake, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		_ = unix.Close(epoll)
		return nil
	}
	p := &poller{epoll: epoll, wake: wake, sockets: map[int32]*polledSocket{}, others: int32(runtime.GOMAXPROCS(0)) - 2}
	p.acceptors, p.alarmFunc = map[int32]*polledAcceptor{}, p.listen
	// Each write is an edge, so nobody has to read the counter.
	e := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET, Fd: int32(wake)}
	if err = unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, wake, &e); err == nil {
		err = p.openAlarm()
	}
	if err != nil {
		p.close()
		return nil
	}
	return p
}

func (p *poller) openAlarm() error {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	_ = unix.SetNonblock(fd, true) // tells package os that Go's poller can watch it
	p.alarm = os.NewFile(uintptr(fd), "epoll")
	if p.alarmRaw, err = p.alarm.SyscallConn(); err != nil {
		return err
	}
	return unix.EpollCtl(fd, unix.EPOLL_CTL_ADD, p.epoll, &unix.EpollEvent{Events: unix.EPOLLONESHOT})
}

// listen arms the alarm and then checks for events, so that it misses none. It is called again when the alarm has fired.
func (p *poller) listen(alarm uintptr) bool {
	// gVisor does not signal the alarm again until its previous event has been read. Reading an event also disarms the alarm.
	if p.readEvents(alarm, 0) > 0 {
		if p.found = p.watch(0); p.found > 0 {
			return true
		}
	}
	if err := p.setAlarm(alarm, unix.EPOLLIN); err != nil {
		p.found = p.block(-1)
		return true
	}
	if p.found = p.watch(0); p.found == 0 {
		return false
	}
	// An armed alarm would wake the thread that waits in Go's poller at each event, and that thread would find nothing to
	// do.
	_ = p.setAlarm(alarm, 0)
	return true
}

func (p *poller) setAlarm(alarm uintptr, events uint32) error {
	return unix.EpollCtl(int(alarm), unix.EPOLL_CTL_MOD, p.epoll, &unix.EpollEvent{Events: events | unix.EPOLLONESHOT})
}

// wakeUp ends a wait. Any goroutine may call it.
func (p *poller) wakeUp() {
	one := uint64(1)
	_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(p.wake), uintptr(unsafe.Pointer(&one)), 8)
}

// look serves the sockets that are ready now.
func (p *poller) look() {
	p.readMore()
	p.serve(p.watch(0))
}

// watch asks the kernel for events without telling Go's scheduler, so this goroutine keeps its processor. Signals end the
// wait, also those of a scheduler that wants the processor back.
func (p *poller) watch(milliseconds uintptr) int { return p.readEvents(uintptr(p.epoll), milliseconds) }

// readEvents fills p.events from an epoll instance, and returns their number.
func (p *poller) readEvents(epoll, milliseconds uintptr) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, epoll, uintptr(unsafe.Pointer(&p.events[0])),
		uintptr(len(p.events)), milliseconds, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// watchers is how many loops keep a processor while they wait.
var watchers atomic.Int32

// wait waits for a socket or for wakeUp; serve must follow. It keeps its processor for the first millisecond if enough
// others are left, because giving a processor back and getting one again costs more than most requests. After that it parks
// the goroutine with an alarm. A wait in a system call would be simpler, but each one that ends makes Go's monitor run every
// twenty microseconds for a while.
func (p *poller) wait() (ready int) {
	milliseconds := uintptr(0)
	if watchers.Add(1) <= p.others {
		milliseconds = 1
	}
	n := p.watch(milliseconds)
	watchers.Add(-1)
	if n == 0 {
		if err := p.alarmRaw.Read(p.alarmFunc); err != nil {
			p.found = p.block(-1)
		}
		n = p.found
		passOnPolling()
	}
	return n
}

// passOnPolling gets another thread to wait in Go's poller. The one that waited there runs this loop now, and as loops keep their
// processor for long, nobody would notice what other goroutines wait for until Go's monitor looks, after ten to twenty milliseconds: the
// log's loop, new connections, timers. Go wakes a thread for each new goroutine, and that thread stays in the poller.
func passOnPolling() { go func() {}() }

// block waits in a system call that Go's scheduler knows of.
func (p *poller) block(milliseconds int) int {
	n, err := unix.EpollWait(p.epoll, p.events[:], milliseconds)
	if err != nil {
		return 0 // a signal
	}
	return n
}

func (p *poller) serve(n int) {
	for i := range n {
		e := &p.events[i]
		// A socket that was closed while these events are served has no entry any more. Its number can't belong to another
		// one yet, because new sockets are added on this goroutine.
		if s := p.sockets[e.Fd]; s != nil {
			s.ready(e.Events)
		} else if a := p.acceptors[e.Fd]; a != nil {
			a.ready()
		} else if at := slices.IndexFunc(p.guests, func(g *poller) bool { return int32(g.epoll) == e.Fd }); at >= 0 {
			p.guests[at].serve(p.guests[at].watch(0))
		}
	}
}

// addGuest makes p serve the sockets of another poller, whose epoll instance is readable while it has events.
func (p *poller) addGuest(guest *poller) error {
	p.guests = append(p.guests, guest)
	return unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, guest.epoll, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(guest.epoll)})
}

// removeGuest undoes addGuest, also one that has failed.
func (p *poller) removeGuest(guest *poller) {
	p.guests = slices.DeleteFunc(p.guests, func(g *poller) bool { return g == guest })
	_ = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, guest.epoll, nil)
}

// unfinished tells whether a socket has more to read, or waits for a turn.
func (p *poller) unfinished() bool {
	return len(p.more) > 0 || p.turns.Len() > 0 || slices.ContainsFunc(p.guests, (*poller).unfinished)
}

func (p *poller) readMore() {
	for range min(p.turns.Len(), turnsPerPoll) {
		turn := *p.turns.First()
		p.turns.Drop(1)
		if !turn.socket.closing {
			turn.fn()
		}
	}
	now := p.more
	p.more = nil
	for _, s := range now {
		s.read()
	}
	for _, guest := range p.guests {
		guest.readMore()
	}
}

func (p *poller) add(s *polledSocket) error {
	e := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET, Fd: int32(s.fd)}
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, s.fd, &e); err != nil {
		return err
	}
	p.sockets[int32(s.fd)] = s
	if p.buf == nil {
		p.buf = make([]byte, pollBuffer)
	}
	return nil
}

func (p *poller) remove(s *polledSocket) { delete(p.sockets, int32(s.fd)) }

// addAcceptor watches a socket that listens. Its events go by a key and not by its descriptor, which another goroutine may close.
func (p *poller) addAcceptor(a *polledAcceptor) error {
	p.lastKey--
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, a.fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: p.lastKey}); err != nil {
		return err
	}
	a.key, p.acceptors[p.lastKey] = p.lastKey, a
	return nil
}

func (p *poller) removeAcceptor(a *polledAcceptor) {
	_ = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, a.fd, nil)
	delete(p.acceptors, a.key)
}

// end is called when the loop stops. Sockets that their actors have closed may linger; the others have lost their actors.
func (p *poller) end() {
	for _, a := range p.acceptors {
		a.Close()
	}
	for _, s := range p.sockets {
		if !s.closing {
			s.release()
		}
	}
	for until := time.Now().Add(linger); len(p.sockets) > 0; {
		left := time.Until(until).Milliseconds()
		if left <= 0 {
			break
		}
		p.serve(p.block(int(left)))
		p.readMore()
	}
	for _, s := range p.sockets {
		s.release()
	}
	p.close()
}

func (p *poller) close() {
	_ = p.alarm.Close()
	_ = unix.Close(p.epoll)
	_ = unix.Close(p.wake)
}
