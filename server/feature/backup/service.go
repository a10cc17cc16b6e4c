package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// callName is the name of the call with which members request a backup from the leader.
const callName = "backup"

// Service creates backups. It is safe for concurrent use.
type Service struct {
	Keys     *encryption.Keys // of backup.keyFile; nil if that is not set
	Schedule *Schedule        // set by StartSchedule; nil if backup.dir is not set
	// HistorySlots limits the requests that read old logs, in this and in other features.
	HistorySlots feature.Slots

	env                  *feature.Env
	downloads, storedACL feature.Slots
	timelines            sync.Mutex // serializes updates of the timelines in the data directory
	created              atomic.Int64
}

// Created returns how many complete backups this server has sent as the leader or as a standalone server, scheduled or on request.
func (s *Service) Created() int64 { return s.created.Load() }

// New creates a server's Service and registers its handlers for calls from other members.
func New(env *feature.Env, keys *encryption.Keys) *Service {
	s := &Service{
		env: env, Keys: keys, HistorySlots: feature.NewSlots("history reads", 2),
		downloads: feature.NewSlots("backup downloads", 4), storedACL: feature.NewSlots("reads of the stored data", 1),
	}
	env.Members.Handle(callName, s.serveBackup)
	env.Members.Handle(backupFileCall, s.serveBackupFile)
	members.HandleJSON(env.Members, callTimelines, s.serveTimelines)
	members.HandleJSON(env.Members, backupListCall, s.serveCatalog)
	return s
}

// Stream is a backup that is being received. Read returns the bytes of the file, and returns io.EOF only after all of them have
// arrived.
type Stream struct {
	io.Reader
	Info  file.Info
	Bytes int64 // size of the whole file
	body  io.Closer

	cancel *context.CancelFunc // may be nil; the pointer keeps Stream comparable
}

// Close discards the unread data.
func (s *Stream) Close() error {
	if s.cancel != nil {
		defer (*s.cancel)()
	}
	return s.body.Close()
}

// ErrNoLeader indicates that no server can create a backup at the moment.
var ErrNoLeader = errcode.NoLeader.Mark(
	errors.New("the ensemble currently has no leader or is following ZooKeeper; try again, or see `troupe status`"))

// Take requests from the leader a backup that contains every write acknowledged before the call. It returns once the leader has written
// its snapshot. It waits for an election for a few seconds. The error matches ErrNoLeader if no quorum confirmed the leader.
func (s *Service) Take(ctx context.Context) (*Stream, error) {
	ctx, cancel := context.WithCancel(ctx)
	leader := func() messages.ServerID {
		if id, ok := s.env.Leader(); ok {
			return id
		}
		return 0
	}
	stream, err := members.CallLeader(ctx, leader, func(ctx context.Context, _ messages.ServerID) (*Stream, error) {
		stream, err := s.take(ctx, takeRequest{})
		if errors.Is(err, ErrNoLeader) {
			err = members.Transient(err)
		}
		return stream, err
	})
	if err != nil {
		cancel()
		return nil, err
	}
	stream.cancel = &cancel
	return stream, nil
}

// TakeAtOnce is like Take but neither waits for an election nor throttles the transfer. Use it when clients are about to be interrupted.
func (s *Service) TakeAtOnce(ctx context.Context) (*Stream, error) {
	return s.take(ctx, takeRequest{AtOnce: true})
}

// takeRequest is the request sent to the leader.
type takeRequest struct {
	AtOnce bool `json:"at_once"`
}

func (s *Service) take(ctx context.Context, o takeRequest) (*Stream, error) {
	leader, ok := s.env.Leader()
	if !ok {
		return nil, ErrNoLeader
	}
	answer, err := s.env.Members.Call(ctx, leader, callName, o, nil)
	if err != nil {
		return nil, err
	}
	stream, err := open(answer)
	if err != nil {
		_ = answer.Close()
		return nil, err
	}
	return stream, nil
}

// preamble is a line of JSON that precedes the file. It carries values that are known only after the snapshot is written.
type preamble struct {
	Bytes     int64 `json:"bytes"`
	Confirmed bool  `json:"confirmed,omitempty"` // always true; without it, a member of 0.7 repeats the quorum round
}

// open reads the preamble and the file header from the leader's response.
func open(answer io.ReadCloser) (*Stream, error) {
	in := bufio.NewReaderSize(answer, 64<<10)
	line, err := in.ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	var begin preamble
	if err := json.Unmarshal(line, &begin); err != nil {
		return nil, fmt.Errorf("parse the leader's response: %w", err)
	}
	var head bytes.Buffer
	info, _, err := file.ReadHead(io.TeeReader(in, &head), "from the leader")
	if err != nil {
		return nil, err
	}
	return &Stream{
		Reader: &counted{io.MultiReader(&head, in), begin.Bytes}, Info: info, Bytes: begin.Bytes, body: answer,
	}, nil
}

// counted returns an error if the stream ends before the expected number of bytes.
type counted struct {
	in   io.Reader
	left int64
}

// Read implements io.Reader.
func (c *counted) Read(b []byte) (int, error) {
	n, err := c.in.Read(b)
	if c.left -= int64(n); errors.Is(err, io.EOF) && c.left != 0 {
		err = fmt.Errorf("the backup is truncated by %d bytes: %w", c.left, io.ErrUnexpectedEOF)
	}
	return n, err
}

// serveBackup handles a member's backup request on the leader.
func (s *Service) serveBackup(ctx context.Context, r *members.Request, answer io.Writer) error {
	var o takeRequest
	if err := r.Read(&o); err != nil {
		return err
	}
	taken, info, err := s.snapshot(ctx)
	if errors.Is(err, errPipelineRestarted) {
		return unconfirmed("the leader has changed or stepped down")
	}
	if err != nil {
		return err
	}
	defer taken.File.Close()
	size, err := taken.File.Size()
	if err != nil {
		return err
	}
	line, err := json.Marshal(preamble{Bytes: file.Size(size, info), Confirmed: true})
	if err != nil {
		return err
	}
	if _, err := answer.Write(append(line, '\n')); err != nil {
		return err
	}
	if o.AtOnce {
		err = file.CopySnapshot(answer, taken.File, info)
	} else {
		err = file.CopySnapshot(answer, pacedFile{taken.File, ctx.Done()}, info)
	}
	if err == nil {
		s.created.Add(1)
	}
	return err
}
