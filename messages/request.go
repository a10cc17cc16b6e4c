package messages

// Request is one client request on its way through the stages. It is a value: each stage may copy it, none
// changes what another one holds. Body is the jute record behind the request header, exactly as it came; the
// stage that needs it decodes it.
type Request struct {
	Conn       ConnID // where the reply goes; 0 for requests of the server's own
	Session    SessionID
	Ticket     RequestID // set by the request processor on writes
	Xid        int32
	Op         OpCode
	Body       []byte
	Identities []Identity // who the connection has proved to be; shared, never changed in place
	Origin     ServerID   // the learner whose client asks; 0: of this server
	Local      bool       // the session is known to the origin alone; nothing of it is in the tree
	Fresh      bool       // it must see all that was acknowledged before it came, wherever that was
	Keeper     bool       `msgpack:"-"` // the client knows ClickHouse Keeper's protocol; set only on the client's own server
	Opening    bool       `msgpack:"-"` // the connection has sent only pings, logins and setWatches, including this request
	Received   int64      // monotonic microseconds at which the frame was read, for latencies
}

// Requests is a batch of one connection's requests, in the order in which they came.
type Requests struct {
	Items    []Request
	Sent     int64 `msgpack:"-"` // monotonic microseconds at which a stage has passed them on; 0: not noted
	recycled bool  // see NewRequests
}

// Output is encoded frames for one connection. Close asks to close it when they have been written.
type Output struct {
	Conn    ConnID
	Frames  []byte // whole frames, length prefixes included; owned by the receiver
	Replies int32  // how many of the frames answer a request (the others are events)
	Close   bool
	Last    Zxid   // the zxid of the last reply header, for the connection's statistics
	Op      OpCode // the operation of the last reply
	Xid     int32  // the xid of the last reply
	Oldest  int64  // Received of the slowest answered request, 0 for none
	Latency int64  // sum of the latencies of the replies, microseconds

	// Pieces are large data that belongs between the bytes of Frames, in their order. They are shared: nobody changes them.
	Pieces []Piece `msgpack:"-"`
	// Report asks the connection for OutputWritten when the socket has taken everything up to here.
	Report bool `msgpack:"-"`
	// Why is the reason for Close.
	Why EndReason `msgpack:"-"`
}

// Piece is what comes before the byte At of an Output's Frames.
type Piece struct {
	At   int
	Data []byte
	Own  bool // Data is not part of the tree, so it counts toward the output budget, once for all outputs that share it
}

// Join returns the whole output in one piece.
func (o *Output) Join() []byte {
	if len(o.Pieces) == 0 {
		return o.Frames
	}
	var all []byte
	from := 0
	for _, p := range o.Pieces {
		all = append(append(all, o.Frames[from:p.At]...), p.Data...)
		from = p.At
	}
	return append(all, o.Frames[from:]...)
}

// OutputWritten tells final that a connection has written everything up to the Output that asked for it.
type OutputWritten struct {
	Conn ConnID
}
