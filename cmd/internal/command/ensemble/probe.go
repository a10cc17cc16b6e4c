package ensemble

import (
	"bufio"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// probePatience is how long a server may take to answer. It is shorter than the time between two looks, so that one that
// hangs doesn't hold up the view of the others.
const probePatience = 400 * time.Millisecond

// serverSample is one look at a server: its answers, and the process's use of the machine.
type serverSample struct {
	pid      int // of the process that was looked at; 0: none
	at       time.Time
	answered bool   // the word srvr was answered
	mode     string // leader, follower …; "" while it serves nobody
	zxid     string
	conns    int
	received int64 // requests since its start
	words    int64 // four-letter words sent for this sample, which the server counts as requests
	synced   int   // of a leader
	learners int
	epoch    int
	cpu      time.Duration // since its start; 0 if the system doesn't tell
	memory   int64
}

// sampleServer looks at one server. pid is that of its process.
func sampleServer(server ensembleServer, pid int) serverSample {
	ctx, cancel := context.WithTimeout(context.Background(), probePatience)
	defer cancel()
	s := serverSample{pid: pid, at: time.Now()}
	s.cpu, s.memory = processUse(pid)
	s.words++
	text, err := client.FourLetterWord(ctx, server.client(), "srvr")
	if err != nil || text == "" { // nothing is what a server says that has maxClientCnxns connections from here
		return s
	}
	s.answered = true
	s.parseServer(text)
	if s.mode == "leader" {
		s.words++
		if text, err := client.FourLetterWord(ctx, server.client(), "mntr"); err == nil {
			s.parseMonitor(text)
		}
		s.epoch = max(s.epoch, currentEpoch(ctx, server))
	}
	return s
}

// sampleAll looks at several servers at once. Where pid is 0 nothing runs, and nothing is asked.
func sampleAll(servers []ensembleServer, pids []int) []serverSample {
	samples := make([]serverSample, len(servers))
	var wait sync.WaitGroup
	for i := range servers {
		if pids[i] == 0 {
			continue
		}
		wait.Go(func() { samples[i] = sampleServer(servers[i], pids[i]) })
	}
	wait.Wait()
	return samples
}

// parseServer reads the answer to srvr.
func (s *serverSample) parseServer(text string) {
	r := srvr.Parse(text)
	s.mode, s.received = r.Mode, r.Received
	s.conns = int(max(r.Connections-1, 0)) // the query itself is one
	if r.Mode != "" {
		s.zxid = r.Zxid.String()
	}
	if r.Mode == "leader" {
		s.epoch = int(r.Zxid.Epoch()) // after an election this is the previous epoch, until the first write
	}
}

// parseMonitor reads the answer of a leader to mntr.
func (s *serverSample) parseMonitor(text string) {
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
		n, err := strconv.Atoi(value)
		if err != nil {
			continue
		}
		switch key {
		case "zk_learners":
			s.learners = n
		case "zk_synced_followers", "zk_synced_observers":
			s.synced += n
		}
	}
}

// currentEpoch asks a leader for its epoch, which only the metrics tell. It is 0 if they don't, as when the admin port is off.
func currentEpoch(ctx context.Context, server ensembleServer) int {
	port, err := adminport.Find(ctx, adminport.Options{Admin: loopback(server.AdminPort), HTTP: http.DefaultClient})
	if err != nil {
		return 0
	}
	answer, err := port.Do(ctx, http.MethodGet, "/metrics", nil, nil)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	for lines := bufio.NewScanner(answer.Body); lines.Scan(); {
		if value, found := strings.CutPrefix(lines.Text(), "troupe_ensemble_epoch "); found {
			epoch, _ := strconv.Atoi(value)
			return epoch
		}
	}
	return 0
}

// view puts two looks in a row at one process together to rates.
func (s serverSample) view(before serverSample, v serverView) serverView {
	v.Zxid, v.Conns, v.Memory, v.Synced, v.Learners = s.zxid, s.conns, s.memory, s.synced, s.learners
	v.Epoch = s.epoch
	if seconds := s.at.Sub(before.at).Seconds(); before.pid == s.pid && seconds > 0 {
		v.Rate = max(float64(s.received-before.received-before.words), 0) / seconds
		v.CPU = max((s.cpu-before.cpu).Seconds(), 0) / seconds
	}
	return v
}

// processUse reads what a process takes of the machine where the system tells it in files, as Linux does; else zeros.
func processUse(pid int) (cpu time.Duration, memory int64) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0, 0
	}
	stat, _ := p.Stat() // zero if the process has exited
	return time.Duration(stat.CPUTime() * float64(time.Second)), int64(stat.ResidentMemory())
}
